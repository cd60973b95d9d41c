#include "policies/proxy/services/outlying_addresses.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::services {
namespace {

TEST(outlying_addresses, are_the_cluster_ips_beyond_the_own_range) {
  outlying_addresses found("10.96.0.0/16");
  for (auto address : {"10.96.255.254", "10.97.0.1", "None"}) {
    api::json::object body;
    api::set_at(body, {"spec", "clusterIP"}, address);
    found.set({"n", address}, api::object::make(std::move(body)).get());
  }
  EXPECT_EQ(found.all(), std::set<ip_address>{0x0a610001});
  found.set({"n", "10.97.0.1"}, nullptr);
  EXPECT_TRUE(found.all().empty());
}

} // namespace
} // namespace troupe::policies::services
