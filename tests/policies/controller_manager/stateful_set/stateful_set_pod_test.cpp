#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

api::object_ptr a_stateful_set(std::string_view claims = "[{'metadata':{'name':'data'}}]") {
  auto body = document("{'metadata':{'name':'web','namespace':'n','uid':'u'},'spec':{'serviceName':'peers'}}");
  api::set_at(body, {"spec", "volumeClaimTemplates"}, document("{'x':" + std::string(claims) + "}")["x"]);
  return api::object::make(std::move(body));
}

TEST(stateful_set_pod, names_tell_set_and_ordinal) {
  struct { std::string_view name, set; std::int64_t ordinal; } cases[] = {
      {"web-0", "web", 0},
      {"my-web-12", "my-web", 12},
      {"web-2147483647", "web", 2147483647},
      {"web", "", -1},
      {"web-", "", -1},
      {"web-x", "", -1},
      {"web-1x", "", -1},
      {"web-07", "", -1},
      {"web-2147483648", "", -1},
  };
  for (auto& c : cases) {
    auto got = stateful_identity_of(c.name);
    EXPECT_EQ(got.has_value(), c.ordinal >= 0) << c.name;
    if (!got) continue;
    EXPECT_EQ(got->set, c.set);
    EXPECT_EQ(got->ordinal, c.ordinal);
  }
}

TEST(stateful_set_pod, a_revision_cannot_choose_the_namespace) {
  const auto pod_template = document("{'metadata':{'namespace':'other'},'spec':{}}");
  const auto body = stateful_pod(*a_stateful_set(), pod_template, "web-5f", 0);
  EXPECT_EQ(api::string_at(body, {"metadata", "namespace"}), "n");
}

TEST(stateful_set_pod, has_an_identity_of_its_own) {
  auto pod_template = document("{'metadata':{'labels':{'a':'b'}},'spec':{'hostname':'no','volumes':["
                               "{'name':'data','emptyDir':{}},{'name':'tmp','emptyDir':{}}]}}");
  auto body = stateful_pod(*a_stateful_set(), pod_template, "web-5f", 3);
  EXPECT_EQ(body["metadata"].at("labels"),
            json::value(document("{'a':'b','statefulset.kubernetes.io/pod-name':'web-3',"
                                 "'apps.kubernetes.io/pod-index':'3','controller-revision-hash':'web-5f'}")));
  EXPECT_EQ(api::string_at(body, {"metadata", "name"}), "web-3");
  EXPECT_EQ(api::string_at(body, {"metadata", "generateName"}), "web-");
  EXPECT_EQ(body["spec"], json::value(document("{'hostname':'web-3','subdomain':'peers','volumes':["
                                               "{'name':'data','persistentVolumeClaim':{'claimName':'data-web-3'}},"
                                               "{'name':'tmp','emptyDir':{}}]}")));
  EXPECT_EQ(api::string_at(body["metadata"].at("ownerReferences").at(0), {"kind"}), "StatefulSet");
}

TEST(stateful_set_pod, what_an_adopted_one_lacks_is_added) {
  auto set = a_stateful_set();
  auto bare = object("{'metadata':{'name':'web-1','labels':{'a':'b'}},'spec':{}}");
  EXPECT_FALSE(has_stateful_labels(*bare));
  EXPECT_FALSE(has_stateful_volumes(*set, *bare));
  EXPECT_TRUE(has_stateful_volumes(*a_stateful_set("[]"), *bare));
  auto right = api::object::make(corrected_stateful_pod(*set, *bare));
  EXPECT_TRUE(has_stateful_labels(*right));
  EXPECT_TRUE(has_stateful_volumes(*set, *right));
  EXPECT_EQ(api::string_at(right->labels(), {"a"}), "b");
  EXPECT_FALSE(api::find(right->spec(), {"hostname"})) << "nobody may change it later";
}

TEST(stateful_set_pod, ordinals_begin_where_the_set_says) {
  EXPECT_TRUE(ordinals_of(*a_stateful_set()).contains(0));
  EXPECT_FALSE(ordinals_of(*a_stateful_set()).contains(1));
  auto range = ordinals_of(*object("{'spec':{'replicas':2,'ordinals':{'start':5}}}"));
  EXPECT_FALSE(range.contains(4));
  EXPECT_TRUE(range.contains(5) && range.contains(6));
  EXPECT_FALSE(range.contains(7));
}

} // namespace

} // namespace troupe::policies::controllers
