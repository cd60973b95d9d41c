#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

const api::label_selector labeled = *api::label_selector::parse("a=b");

/// A set whose template says x; `current` is its current revision.
api::object_ptr with_template(int x, std::string_view current = "", int collisions = 0) {
  return object(fmt::format(
      "{{'metadata':{{'name':'web','namespace':'n','uid':'u','annotations':{{'why':'{0}'}}}},"
      "'spec':{{'revisionHistoryLimit':1,'template':{{'metadata':{{'labels':{{'a':'b'}}}},'spec':{{'x':{0}}}}}}},"
      "'status':{{'currentRevision':'{1}','collisionCount':{2}}}}}",
      x, current, collisions));
}

struct stateful_set_history : testing::Test {
  world w;

  revision_list own(const api::object& set) {
    return revisions_of({set, "apps/v1", "StatefulSet"}, labeled, w.table(revisions_type));
  }
  revision_choice choose(const api::object& set) {
    auto out = choose_revisions(set, own(set).all, w.table(revisions_type));
    plan p;
    p.then(out.changes);
    w.run(p);
    return out;
  }
};

TEST_F(stateful_set_history, a_new_template_is_a_new_revision) {
  auto first = choose(*with_template(1));
  ASSERT_EQ(first.changes.size(), 1u);
  auto& body = first.changes[0].body;
  EXPECT_EQ(json::serialize(body["data"]),
            R"({"spec":{"template":{"$patch":"replace","metadata":{"labels":{"a":"b"}},"spec":{"x":1}}}})")
      << "kubectl compares the bytes";
  EXPECT_EQ(body["revision"], 1);
  EXPECT_EQ(api::string_at(body, {"metadata", "annotations", "why"}), "1");
  auto hash = api::string_at(body, {"metadata", "labels", "controller.kubernetes.io/hash"});
  EXPECT_EQ(first.update, fmt::format("web-{}", hash));
  EXPECT_EQ(first.current, first.update) << "there is no other";
  EXPECT_TRUE(choose(*with_template(1)).changes.empty());

  auto second = choose(*with_template(2, first.current));
  EXPECT_EQ(second.changes.at(0).body["revision"], 2);
  EXPECT_EQ(second.current, first.update);
  EXPECT_EQ(second.current_template, document("{'metadata':{'labels':{'a':'b'}},'spec':{'x':1}}"));
}

TEST_F(stateful_set_history, the_way_back_gives_an_old_revision_a_new_number) {
  auto first = choose(*with_template(1)), second = choose(*with_template(2, first.update));
  auto back = choose(*with_template(1, second.update));
  EXPECT_EQ(back.update, first.update);
  EXPECT_EQ(back.current, second.update);
  ASSERT_EQ(back.changes.size(), 1u);
  EXPECT_EQ(back.changes[0].body["revision"], 3);
  EXPECT_EQ(own(*with_template(1)).all.back()->name(), first.update);
}

TEST_F(stateful_set_history, a_name_that_is_taken_is_a_collision) {
  auto set = with_template(1);
  auto hash = template_hash(*api::object_at(set->spec(), {"template"}), 0);
  w.put(revisions_type,
        document(fmt::format("{{'metadata':{{'name':'web-{}','namespace':'n'}},'data':{{'other':1}}}}", hash)));
  auto found = choose(*set);
  EXPECT_EQ(found.collisions, 1);
  EXPECT_NE(found.update, "web-" + hash);
  EXPECT_EQ(choose(*with_template(1, "", 1)).update, found.update);
}

TEST_F(stateful_set_history, what_a_set_of_the_same_name_left_is_used) {
  auto before = choose(*with_template(1));
  w.edit(revisions_type, {"n", before.update}, [](json::object& body) {
    body["metadata"].at("ownerReferences").at(0).as_object()["uid"] = "another";
  });
  auto again = choose(*with_template(1));
  EXPECT_EQ(again.update, before.update);
  EXPECT_TRUE(again.changes.empty());
}

TEST_F(stateful_set_history, orphans_are_adopted_if_they_are_selected) {
  w.put(revisions_type, document("{'metadata':{'name':'o','namespace':'n','labels':{'a':'b'}},'revision':4}"));
  w.put(revisions_type, document("{'metadata':{'name':'p','namespace':'n','labels':{'a':'c'}},'revision':5}"));
  auto got = own(*with_template(1));
  ASSERT_EQ(got.all.size(), 1u);
  ASSERT_EQ(got.adoptions.size(), 1u);
  EXPECT_EQ(got.adoptions[0].key.name, "o");
  auto leaving = object("{'metadata':{'name':'web','namespace':'n','uid':'u','deletionTimestamp':'x'}}");
  EXPECT_TRUE(own(*leaving).adoptions.empty());
}

TEST_F(stateful_set_history, the_oldest_go_but_none_that_is_in_use) {
  std::vector<std::string> names;
  for (int x = 1; x <= 5; ++x) names.push_back(choose(*with_template(x)).update);
  auto set = with_template(5);
  auto steps = remove_old_revisions(*set, own(*set).all, {names[0], names[4]});
  ASSERT_EQ(steps.size(), 2u) << "one of three is kept";
  EXPECT_EQ(steps[0].key.name, names[1]);
  EXPECT_EQ(steps[1].key.name, names[2]);
}

} // namespace

} // namespace troupe::policies::controllers
