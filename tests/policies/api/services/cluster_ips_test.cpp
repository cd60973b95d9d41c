#include "policies/api/services/cluster_ips.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::services {
namespace {

/// Returns the primary family, followed by the cluster IPs.
std::string families_and_ips(const std::string& spec) {
  const auto service = api::object::parse(R"({"spec":)" + spec + "}");
  std::string out(text::name_of(primary_family_of(*service)));
  for (const auto& address : cluster_ips_of(*service))
    out += " " + address.to_string();
  return out;
}

TEST(cluster_ips, are_read_from_both_fields) {
  EXPECT_EQ(families_and_ips(R"({"clusterIP":"10.0.0.1"})"), "IPv4 10.0.0.1");
  EXPECT_EQ(families_and_ips(R"({"clusterIP":"fd00::1","clusterIPs":["fd00::1","10.0.0.1"]})"),
            "IPv6 fd00::1 10.0.0.1");
  EXPECT_EQ(families_and_ips(R"({"clusterIP":"None","ipFamilies":["IPv6"]})"), "IPv6");
  EXPECT_EQ(families_and_ips(R"({"type":"ExternalName","clusterIP":"10.0.0.1"})"), "IPv4");
}

} // namespace
} // namespace troupe::policies::services
