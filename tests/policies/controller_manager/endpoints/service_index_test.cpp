#include "policies/controller_manager/endpoints/service_backends.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::controllers {
namespace {

using api::object_key;
using testing::ElementsAre;
using testing::IsEmpty;

api::object_ptr service(const std::string& name, const api::json::object& selector, const std::string& ns = "a") {
  return api::object::make({{"metadata", {{"namespace", ns}, {"name", name}}}, {"spec", {{"selector", selector}}}});
}

struct service_index_test : testing::Test {
  std::vector<object_key> put_pod(const std::string& name, const api::json::object& labels) {
    const auto pod = api::object::make({{"metadata", {{"namespace", "a"}, {"name", name}, {"labels", labels}}}});
    pods.put(pod);
    return index.put_pod(*pod);
  }
  std::vector<std::string> backends(const std::string& name) {
    std::vector<std::string> out;
    for (const auto selected = index.pods_of({"a", name}, pods); const auto& pod : selected)
      out.emplace_back(pod->name());
    return out;
  }

  service_index index;
  api::object_table pods;
};

TEST_F(service_index_test, a_pod_concerns_the_services_whose_whole_selector_matches) {
  index.put_service(*service("all", {{"app", "web"}}));
  index.put_service(*service("canary", {{"app", "web"}, {"track", "canary"}}));
  index.put_service(*service("manual", {}));
  index.put_service(*service("all", {{"app", "web"}}, "elsewhere"));
  EXPECT_THAT(put_pod("p", {{"app", "web"}}), ElementsAre(object_key{"a", "all"}));
  EXPECT_THAT(put_pod("q", {{"track", "canary"}}), IsEmpty());
  index.erase_service({"a", "all"});
  EXPECT_THAT(put_pod("p", {{"app", "web"}, {"track", "canary"}}), ElementsAre(object_key{"a", "canary"}));
}

TEST_F(service_index_test, follows_pods_and_selectors) {
  put_pod("early", {{"app", "web"}});
  index.put_service(*service("s", {{"app", "web"}}));
  EXPECT_THAT(backends("s"), ElementsAre("early"));
  put_pod("late", {{"app", "web"}});
  put_pod("early", {{"app", "db"}});
  EXPECT_THAT(backends("s"), ElementsAre("late"));
  pods.erase({"a", "late"});
  EXPECT_THAT(backends("s"), IsEmpty());
  index.put_service(*service("s", {{"app", "db"}}));
  EXPECT_THAT(backends("s"), ElementsAre("early"));
}

TEST_F(service_index_test, a_change_costs_the_same_in_a_namespace_of_any_size) {
  int apps = 0;
  const auto comparisons_with = [&](int wanted) {
    for (; apps < wanted; ++apps) {
      const auto app = std::to_string(apps);
      index.put_service(*service(app, {{"a-release", "common"}, {"app", app}}));
      put_pod(app, {{"a-release", "common"}, {"app", app}});
    }
    backends("7");
    const auto before = index.comparisons();
    put_pod("7", {{"a-release", "common"}, {"app", "7"}});
    EXPECT_THAT(backends("7"), ElementsAre("7"));
    return index.comparisons() - before;
  };
  const auto small = comparisons_with(10);
  EXPECT_EQ(comparisons_with(1000), small);
}

} // namespace
} // namespace troupe::policies::controllers
