#include "policies/apiserver/component_status.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {

TEST(component_status, is_healthy_while_the_lease_is_held) {
  api::object_table leases;
  leases.put(api::object::parse(R"({"metadata":{"name":"kube-scheduler","namespace":"kube-system"},
    "spec":{"holderIdentity":"a","leaseDurationSeconds":15,"renewTime":"1970-01-01T00:00:00.000000Z"}})"));
  auto health = [](const std::optional<api::object_table>& read, int seconds) {
    std::string out;
    for (auto& each : component_statuses(read, api::time_point(std::chrono::seconds(seconds))))
      out += api::string_at(each->body().at("conditions").at(0), {"status"}).front();
    return out;
  };
  EXPECT_EQ(health(leases, 14), "TFT");
  EXPECT_EQ(health(leases, 16), "FFT");
  EXPECT_EQ(health(std::nullopt, 0), "FFF");
}

} // namespace troupe::policies::cluster
