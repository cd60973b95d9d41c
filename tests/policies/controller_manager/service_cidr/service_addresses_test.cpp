#include "policies/controller_manager/service_cidr/service_addresses.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct service_addresses_test : testing::Test, world {
  const api::group_resource services{"", "services"}, addresses{"networking.k8s.io", "ipaddresses"},
      ranges{"networking.k8s.io", "servicecidrs"};
  service_addresses_view view() { return {table(services), table(addresses), table(ranges)}; }
  void add_service(const std::string& name, const std::string& address) {
    put(services,
        document("{'metadata':{'name':'" + name + "','namespace':'n'},'spec':{'clusterIP':'" + address + "'}}"));
    run(plan_address_of_service(view(), {"n", name}));
  }
  /// Its condition when nothing is left to do.
  std::string state_of(const std::string& name) {
    for (int round = 0; round < 3; ++round)
      run(plan_service_range(view(), {"", name}, now));
    auto range = table(ranges).find({"", name});
    return range ? std::string(api::string_at(*condition(range->status(), "Ready"), {"status"})) : "gone";
  }
};

TEST_F(service_addresses_test, an_address_follows_its_service) {
  add_service("headless", "None");
  add_service("first", "10.0.0.5");
  EXPECT_TRUE(plan_ip_address(view(), {"", "10.0.0.5"}).idle());
  remove(services, {"n", "first"});
  add_service("second", "10.0.0.5");
  ASSERT_EQ(table(addresses).size(), 1u);
  EXPECT_EQ(api::string_at((*table(addresses).begin())->spec(), {"parentRef", "name"}), "second");
  remove(services, {"n", "second"});
  run(plan_ip_address(view(), {"", "10.0.0.5"}));
  EXPECT_TRUE(table(addresses).empty());
  put(addresses, document("{'metadata':{'name':'10.0.0.6'},'spec':{'parentRef':{'resource':'services','name':'x'}}}"));
  EXPECT_TRUE(plan_ip_address(view(), {"", "10.0.0.6"}).idle()) << "somebody else made it";
}

TEST_F(service_addresses_test, a_range_stays_while_an_address_has_no_other) {
  put(ranges, document("{'metadata':{'name':'small'},'spec':{'cidrs':['10.0.0.0/28']}}"));
  EXPECT_EQ(state_of("small"), "True");
  add_service("s", "10.0.0.5");
  remove(ranges, {"", "small"});
  EXPECT_EQ(state_of("small"), "False");
  put(ranges, document("{'metadata':{'name':'large'},'spec':{'cidrs':['10.0.0.0/16']}}"));
  EXPECT_EQ(plan_service_range(view(), {"", "small"}, now).requeue_after, std::chrono::seconds(10));
  now += std::chrono::seconds(10);
  EXPECT_EQ(state_of("small"), "gone");
}

} // namespace
} // namespace troupe::policies::controllers
