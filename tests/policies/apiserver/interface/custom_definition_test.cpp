#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/framework/controller/condition.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::controllers {
namespace {

api::object_ptr definition_of(const std::string& plural, const std::string& kind) {
  return object("{'metadata':{'name':'" + plural + ".x.io'},'spec':{'group':'x.io','names':{'plural':'" + plural +
                "','kind':'" + kind + "'}}}");
}

/// The reason of `Established` after each write, until there is none to be made.
std::string establish(api::object_table& all, const std::string& name) {
  std::string reasons;
  for (plan next; !(next = plan_definition_names(all, {"", name}, noon())).idle();) {
    all.put(api::object::make(next.batches[0][0].body));
    reasons.append(condition_reason(all.find({"", name})->status(), "Established")) += ' ';
  }
  return reasons;
}

TEST(custom_definition, names_go_to_the_first_and_to_the_next_when_that_one_is_gone) {
  api::object_table all;
  const auto first = definition_of("as", "A");
  all.put(first);
  all.put(definition_of("bs", "A"));
  EXPECT_EQ(establish(all, "as.x.io"), "Installing InitialNamesAccepted ");
  EXPECT_EQ(establish(all, "bs.x.io"), "NotAccepted ");
  EXPECT_EQ(condition_reason(all.find({"", "bs.x.io"})->status(), "NamesAccepted"), "KindConflict");
  all.erase(first->key());
  EXPECT_THAT(waiting_for_names(all, *first), testing::ElementsAre(api::object_key{"", "bs.x.io"}));
  EXPECT_EQ(establish(all, "bs.x.io"), "Installing InitialNamesAccepted ");
}

TEST(custom_definition, goes_only_when_the_store_has_none_of_its_objects) {
  api::object_table all, objects;
  all.put(object("{'metadata':{'name':'as.x.io','deletionTimestamp':'2026-01-01T00:00:00Z','finalizers':['other',"
                 "'customresourcecleanup.apiextensions.k8s.io']},'status':{'conditions':[{'type':'Established','status'"
                 ":'True'}]}}"));
  auto next = [&](const api::object_table* of) {
    return plan_definition_removal(all, of, {"", "as.x.io"}, noon()).batches;
  };
  for (auto place : {"'namespace':'a','name':'1'", "'namespace':'a','name':'2'", "'namespace':'b','name':'1'"})
    objects.put(object(std::string("{'metadata':{") + place + "}}"));
  all.put(api::object::make(next(&objects).at(0).at(0).body));
  EXPECT_EQ(condition_reason((*all.begin())->status(), "Terminating"), "InstanceDeletionInProgress");
  EXPECT_EQ(next(&objects).at(0).size(), 2U) << "one removal for each namespace";
  objects.clear();
  const auto last = next(&objects);
  EXPECT_EQ(last.at(0).at(0).what, action::confirm_empty);
  EXPECT_EQ(*api::find(last.at(1).at(0).body, {"metadata", "finalizers"}), json::array{"other"});
  EXPECT_EQ(next(nullptr).size(), 1U) << "the objects of a built-in type are not its own";
}

} // namespace
} // namespace troupe::policies::controllers
