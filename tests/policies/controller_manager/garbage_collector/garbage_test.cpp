#include "policies/controller_manager/garbage_collector/garbage.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

const api::group_resource things{"", "things"};

struct garbage : testing::Test {
  owner_graph graph;
  absent_owners absent;

  void lose(const std::string& name) { absent.add({"v1", "Thing", name, name}, ""); }

  std::vector<std::string> put(std::string_view name, std::string_view members = "") {
    auto text = fmt::format("{{'kind':'Thing','metadata':{{'name':'{0}','uid':'{0}'{1}}}}}", name, members);
    return graph.put(things, object(text));
  }
  static std::string owned_by(std::initializer_list<std::string_view> owners, std::string_view more = "") {
    std::string list;
    for (auto o : owners)
      list += fmt::format("{}{{'apiVersion':'v1','kind':'Thing','name':'{}','uid':'{}','blockOwnerDeletion':true}}",
                          list.empty() ? "" : ",", o, o);
    return fmt::format(",'ownerReferences':[{}]{}", list, more);
  }
  garbage_plan next(std::string_view uid) { return plan_garbage({graph, absent}, uid); }
};

constexpr auto foreground = ",'deletionTimestamp':'x','finalizers':['foregroundDeletion']";

TEST_F(garbage, an_object_goes_when_its_last_owner_is_gone) {
  put("d", owned_by({"o"}));
  auto first = next("d");
  EXPECT_TRUE(first.steps.idle()) << "the view may lag behind";
  ASSERT_EQ(first.verify.size(), 1u);
  EXPECT_EQ(first.verify[0].name, "o");
  lose("o");
  auto p = next("d").steps;
  EXPECT_EQ(steps_of(p), "remove things/d");
  EXPECT_EQ(p.batches[0][0].uid, "d");
  EXPECT_EQ(p.batches[0][0].policy, propagation::background);
}

TEST_F(garbage, an_object_with_an_owner_stays_and_drops_those_that_are_gone) {
  put("a");
  put("d", owned_by({"a"}));
  EXPECT_TRUE(next("d").steps.idle());
  put("d", owned_by({"a", "b"}));
  lose("b");
  auto p = next("d").steps;
  EXPECT_EQ(steps_of(p), "update things/d");
  EXPECT_EQ(api::array_at(p.batches[0][0].body, {"metadata", "ownerReferences"})->size(), 1u);
}

TEST_F(garbage, a_foreground_owner_waits_for_its_dependents) {
  put("o", foreground);
  put("d", owned_by({"o"}));
  EXPECT_TRUE(next("o").steps.idle());
  EXPECT_EQ(steps_of(next("d").steps), "remove things/d");
  auto affected = graph.erase(*graph.find("d")->object);
  EXPECT_EQ(affected, std::vector<std::string>{"o"});
  auto p = next("o").steps;
  EXPECT_EQ(steps_of(p), "update things/o");
  EXPECT_TRUE(api::array_at(p.batches[0][0].body, {"metadata", "finalizers"})->empty());
}

TEST_F(garbage, foreground_goes_down_the_chain) {
  put("o", foreground);
  put("d", owned_by({"o"}));
  put("e", owned_by({"d"}));
  auto p = next("d").steps;
  EXPECT_EQ(p.batches.at(0).at(0).policy, propagation::foreground);
  put("e", owned_by({"d"}, foreground));
  EXPECT_EQ(steps_of(next("d").steps), "update things/d; remove things/d") << "a circle is broken";
}

TEST_F(garbage, an_orphaning_owner_releases_its_dependents) {
  put("d", owned_by({"o"}));
  put("o", ",'deletionTimestamp':'x','finalizers':['orphan']");
  auto p = next("o").steps;
  EXPECT_EQ(steps_of(p), "update things/d; update things/o");
  EXPECT_FALSE(p.batches[0][0].body.at("metadata").as_object().contains("ownerReferences"));
}

TEST_F(garbage, changes_name_whom_they_concern) {
  EXPECT_TRUE(put("o").empty());
  EXPECT_EQ(put("d", owned_by({"o"})), std::vector<std::string>{"d"});
  EXPECT_EQ(put("o", foreground), (std::vector<std::string>{"o", "d"}));
  EXPECT_EQ(graph.erase(*graph.find("o")->object), std::vector<std::string>{"d"});
  EXPECT_EQ(graph.size(), 1u);
  EXPECT_EQ(put("d"), std::vector<std::string>{"o"}) << "a dependent that leaves its owner may release it";
  EXPECT_TRUE(next("nobody").steps.idle());
}

TEST_F(garbage, an_owner_in_another_namespace_does_not_count) {
  auto dependent = [&](std::string_view name, std::string_view ns) {
    graph.put(things, object(fmt::format("{{'kind':'Thing','metadata':{{'name':'{0}','uid':'{0}','namespace':'{1}',"
                                         "'ownerReferences':[{{'apiVersion':'v1','kind':'Thing','name':'o','uid':'o'}}"
                                         "]}}}}", name, ns)));
  };
  graph.put(things, object("{'kind':'Thing','metadata':{'name':'o','uid':'o','namespace':'m'}}"));
  dependent("d", "n");
  ASSERT_EQ(next("d").verify.size(), 1u);
  absent.add(next("d").verify[0], "n");
  EXPECT_EQ(steps_of(next("d").steps), "remove things/d");
  // That it is not there says nothing of the place where it is, also when the graph does not know it yet.
  graph.erase(*graph.find("o")->object);
  dependent("e", "m");
  EXPECT_EQ(next("e").verify.size(), 1u);
}

TEST_F(garbage, an_owner_under_another_name_or_kind_is_looked_up) {
  put("o");
  for (auto wrong : {"'kind':'Thing','name':'p'", "'kind':'Other','name':'o'"}) {
    put("d", fmt::format(",'ownerReferences':[{{'apiVersion':'v1',{},'uid':'o'}}]", wrong));
    EXPECT_EQ(next("d").verify.size(), 1u) << wrong;
  }
}

TEST_F(garbage, only_what_was_looked_at_is_removed) {
  graph.put(things, object("{'kind':'Thing','metadata':{'name':'d','uid':'d','resourceVersion':'7','ownerReferences':["
                           "{'apiVersion':'v1','kind':'Thing','name':'o','uid':'o'}]}}"));
  lose("o");
  EXPECT_EQ(next("d").steps.batches.at(0).at(0).resource_version, "7");
}

TEST_F(garbage, many_dependents_are_orphaned_in_steps_before_the_finalizer_is_removed) {
  put("o", ",'deletionTimestamp':'x','finalizers':['orphan']");
  for (int i = 0; i < 600; ++i) put(std::to_string(i), owned_by({"o"}));
  const auto first = next("o").steps;
  ASSERT_EQ(first.batches.size(), 1U);
  EXPECT_TRUE(first.requeue_after);
  for (const auto& release : first.batches[0]) put(release.key.name);
  const auto last = next("o").steps;
  ASSERT_EQ(last.batches.size(), 2U);
  EXPECT_EQ(last.batches[0].size(), 100U);
  EXPECT_EQ(last.batches[1].at(0).key.name, "o");
  EXPECT_FALSE(last.requeue_after);
}

TEST_F(garbage, an_update_of_a_waiting_owner_does_not_queue_its_dependents_again) {
  put("o");
  put("d", owned_by({"o"}));
  EXPECT_EQ(put("o", foreground).size(), 2U);
  EXPECT_EQ(put("o", foreground), std::vector<std::string>{"o"});
}

} // namespace

} // namespace troupe::policies::controllers
