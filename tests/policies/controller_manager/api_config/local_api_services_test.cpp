#include "policies/controller_manager/api_config/local_api_services.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct local_api_services_test : testing::Test {
  void SetUp() override {
    definitions.put(object("{'metadata':{'name':'as.x.io'},'spec':{'group':'x.io','versions':["
                           "{'name':'v1','served':true},{'name':'v2'}]}}"));
    reconcile();
  }
  void reconcile() {
    for (const auto& steps : plan_local_api_services(services, definitions).batches)
      for (const auto& each : steps)
        each.what == action::remove ? services.erase(each.key) : services.put(api::object::make(each.body));
    EXPECT_TRUE(plan_local_api_services(services, definitions).idle());
  }
  void change(const char* name, api::path field, const json::value& value) {
    auto body = editable(*services.find({"", name}));
    api::set_at(body, field, value);
    services.put(api::object::make(std::move(body)));
  }
  std::int64_t priority(const char* name) const {
    const auto found = services.find({"", name});
    return found ? api::int_at(found->spec(), {"groupPriorityMinimum"}) : 0;
  }
  api::object_table services, definitions;
};

TEST_F(local_api_services_test, follow_the_served_versions) {
  EXPECT_EQ(priority("v1."), 18000);
  EXPECT_EQ(priority("v1.x.io"), 1000);
  EXPECT_EQ(priority("v2.x.io"), 0);
  EXPECT_EQ(priority("v1beta1.metrics.k8s.io"), 0);
  change("v1.", {"spec", "groupPriorityMinimum"}, 5);
  definitions.clear();
  reconcile();
  EXPECT_EQ(priority("v1."), 18000);
  EXPECT_EQ(priority("v1.x.io"), 0);
}

TEST_F(local_api_services_test, leave_the_objects_of_users_alone) {
  change("v1.x.io", {"spec", "service", "name"}, "own");
  change("v1.apps", {"metadata", "labels"}, json::object());
  change("v1.apps", {"spec", "groupPriorityMinimum"}, 5);
  EXPECT_TRUE(plan_local_api_services(services, definitions).idle());
  EXPECT_TRUE(plan_local_api_services(services, {}).idle());
}

} // namespace
} // namespace troupe::policies::controllers
