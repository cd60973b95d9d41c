#include "tests/support/api_fixture.hpp"
#include "tests/support/unreadable_object.hpp"

namespace troupe::actors::apiserver {
namespace {

struct unreadable_objects_test : api_fixture {
  void SetUp() override { start_api(); }

  std::int64_t corrupt(const api::group_resource& type) { return put_unreadable(*this, type, damaged); }
  const api::object_table& informed(const api::group_resource& type) {
    const auto found = ask<caf::strong_actor_ptr>(dir, lookup_atom::value, "informer/" + type.text()).value_or(nullptr);
    return static_cast<informer::informer_state::self_pointer>(found->get())->state.objects;
  }

  const api::group_resource map_type{"", "configmaps"}, pod_type{"", "pods"};
  const api::object_key damaged{"a", "damaged"};
  const api::json::object unsafe = object(R"({"ignoreStoreReadErrorWithClusterBreakingPotential":true})");
};

TEST_F(unreadable_objects_test, only_requests_that_include_the_object_fail) {
  const auto revision = corrupt(map_type);
  put(map_type, "a", "intact");
  auto from_store = *list(admin(), config_maps);
  from_store.query = {{"resourceVersion", std::to_string(revision)}, {"resourceVersionMatch", "Exact"}};
  auto any_version = *get(admin(), config_maps, damaged);
  any_version.query["resourceVersion"] = "0";
  for (const auto& request : {get(admin(), config_maps, damaged), share(any_version), list(admin(), config_maps),
                              list(admin(), config_maps, "a"), share(from_store),
                              merge_patch(admin(), config_maps, damaged, {}), remove(admin(), config_maps, damaged)})
    EXPECT_EQ(call(request).code, 500);
  EXPECT_EQ(call(get(admin(), config_maps, {"a", "intact"})).code, 200);
  EXPECT_EQ(call(list(admin(), config_maps, "default")).code, 200);
  EXPECT_TRUE(informed(map_type).find({"a", "intact"}));
  EXPECT_EQ(health::problems_of(sys).at(0).subject, "configmaps/a/damaged");

  put(map_type, damaged.ns, damaged.name);
  EXPECT_EQ(call(list(admin(), config_maps)).items.size(), 2U);
  EXPECT_EQ(informed(map_type).size(), 2U);
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(unreadable_objects_test, informers_keep_a_pod_until_a_permitted_user_deletes_it) {
  put(pod_type, damaged.ns, damaged.name);
  corrupt(pod_type);
  pass(std::chrono::seconds(1));
  EXPECT_TRUE(informed(pod_type).find(damaged));

  put({"rbac.authorization.k8s.io", "roles"}, "a", "deleter",
      R"({"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["delete"]}]})");
  put({"rbac.authorization.k8s.io", "rolebindings"}, "a", "deleter",
      R"({"roleRef":{"kind":"Role","name":"deleter"},"subjects":[{"kind":"User","name":"ann"}]})");
  EXPECT_EQ(call(remove(component("ann"), pods, damaged)).code, 500);
  EXPECT_EQ(call(remove(component("ann"), pods, damaged, unsafe)).code, 403);
  EXPECT_EQ(call(remove(admin(), pods, damaged, unsafe)).code, 200);
  pass(std::chrono::seconds(2));
  EXPECT_FALSE(informed(pod_type).find(damaged));
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(unreadable_objects_test, the_unsafe_option_does_not_skip_the_finalizers_of_a_readable_object) {
  put(map_type, "a", "held", R"({"metadata":{"name":"held","namespace":"a","finalizers":["example.com/hold"]}})");
  EXPECT_EQ(call(remove(admin(), config_maps, {"a", "held"}, unsafe)).code, 200);
  EXPECT_TRUE(call(get(admin(), config_maps, {"a", "held"})).object->deleting());
}

} // namespace
} // namespace troupe::actors::apiserver
