#include "policies/controller_manager/common/controller_revisions.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

TEST(controller_revisions, a_draft_is_named_after_its_content_and_passes_by_names_of_others) {
  world w;
  auto set = object("{'metadata':{'name':'log','namespace':'n','uid':'u'}}");
  auto draft = [&](std::string_view pod_template) {
    return draft_revision({*set, "apps/v1", "DaemonSet"}, document(pod_template), "x/hash", 4, 0,
                          w.table(revisions_type));
  };
  auto first = draft("{'spec':{'b':1,'a':2}}"), same = draft("{'spec':{'a':2,'b':1}}");
  EXPECT_EQ(first.body, same.body);
  EXPECT_FALSE(first.is_there);
  EXPECT_EQ(first.body["revision"], 4);
  auto name = std::string(api::string_at(first.body, {"metadata", "name"}));
  EXPECT_EQ(name, "log-" + std::string(api::string_at(first.body, {"metadata", "labels", "x/hash"})));
  w.put(revisions_type, first.body);
  EXPECT_TRUE(draft("{'spec':{'a':2,'b':1}}").is_there);
  w.edit(revisions_type, {"n", name}, [](json::object& body) { body["data"] = json::object{{"other", 1}}; });
  auto next = draft("{'spec':{'a':2,'b':1}}");
  EXPECT_EQ(next.collisions, 1);
  EXPECT_NE(api::string_at(next.body, {"metadata", "name"}), name);
}

} // namespace

} // namespace troupe::policies::controllers
