#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

const api::label_selector selected = *api::label_selector::parse("a=b");

api::object_ptr set_with(int x) {
  return object(fmt::format("{{'metadata':{{'name':'log','namespace':'n','uid':'u'}},'spec':{{'revisionHistoryLimit':1,"
                            "'template':{{'metadata':{{'labels':{{'a':'b'}}}},'spec':{{'x':{}}}}}}}}}",
                            x));
}

struct daemon_set_history : testing::Test {
  world w;
  std::vector<api::object_ptr> own(const api::object& set) {
    return revisions_of({set, "apps/v1", "DaemonSet"}, selected, w.table(revisions_type)).all;
  }
  daemon_revisions look(int x) {
    auto set = set_with(x);
    return daemon_revisions_of(*set, own(*set), w.table(pods_type).in_namespace("n"), w.table(revisions_type));
  }
  /// Until nothing is to be written.
  daemon_revisions settle(int x) {
    for (int i = 0; i < 10; ++i) {
      auto out = look(x);
      if (out.changes.empty()) return out;
      plan p;
      p.then(out.changes);
      w.run(p);
    }
    ADD_FAILURE() << "there is no end";
    return {};
  }
  std::string numbers() {
    std::string out;
    for (auto& r : own(*set_with(0)))
      out += fmt::format("{}:{} ", number_of_revision(*r),
                         api::int_at(data_of_revision(*r), {"spec", "template", "spec", "x"}));
    return out;
  }
  void add_pod(std::string_view name, std::string_view hash) {
    w.put(pods_type, document(fmt::format("{{'metadata':{{'name':'{}','namespace':'n','labels':"
                                          "{{'controller-revision-hash':'{}'}}}}}}",
                                          name, hash)));
  }
};

TEST_F(daemon_set_history, each_template_has_one_revision_and_the_present_one_the_highest_number) {
  auto first = settle(1);
  auto made = w.table(revisions_type).find({"n", "log-" + first.hash});
  ASSERT_TRUE(made) << "the revision is named after the hash of its pods";
  EXPECT_EQ(api::string_at(made->labels(), {"controller-revision-hash"}), first.hash);
  auto second = settle(2);
  EXPECT_NE(second.hash, first.hash);
  EXPECT_EQ(second.old.size(), 1u);
  EXPECT_EQ(numbers(), "1:1 2:2 ");
  EXPECT_EQ(settle(1).hash, first.hash);
  EXPECT_EQ(numbers(), "2:2 3:1 ");
}

TEST_F(daemon_set_history, of_two_with_one_template_the_newest_stays_with_all_pods) {
  auto first = settle(1);
  EXPECT_FALSE(is_copy(*w.table(revisions_type).find({"n", "log-" + first.hash}), w.table(revisions_type)));
  w.put(revisions_type, [&] {
    auto body = editable(*w.table(revisions_type).find({"n", "log-" + first.hash}));
    body["metadata"].as_object()["name"] = "copy";
    body["metadata"].as_object()["uid"] = "copy";
    body["metadata"].at("labels").as_object().erase("controller-revision-hash");
    body["revision"] = 7;
    return body;
  }());
  EXPECT_TRUE(is_copy(*w.table(revisions_type).find({"n", "copy"}), w.table(revisions_type)));
  add_pod("p", first.hash);
  EXPECT_EQ(settle(1).hash, "copy") << "a revision without the label is known by its name";
  EXPECT_EQ(numbers(), "7:1 ");
  EXPECT_EQ(api::string_at(w.table(pods_type).find({"n", "p"})->labels(), {"controller-revision-hash"}), "copy");
}

TEST_F(daemon_set_history, old_ones_go_unless_pods_have_them) {
  auto first = settle(1);
  for (int x : {2, 3, 4})
    settle(x);
  add_pod("p", first.hash);
  auto pods = w.table(pods_type).in_namespace("n");
  plan p;
  p.then(remove_old_daemon_revisions(*set_with(4), look(4).old, pods));
  w.run(p);
  EXPECT_EQ(numbers(), "1:1 4:4 ");
}

} // namespace

} // namespace troupe::policies::controllers
