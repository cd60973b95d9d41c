#include "policies/controller_manager/api_config/role_aggregation.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

const api::group_resource roles{"rbac.authorization.k8s.io", "clusterroles"};

struct role_aggregation : testing::Test {
  world w;
  void role(std::string_view text) { w.put(roles, document(text)); }
  void gatherer() {
    role("{'metadata':{'name':'all'},'aggregationRule':{'clusterRoleSelectors':[{'matchLabels':{'to':'all'}},"
         "{'matchExpressions':[{'key':'also','operator':'Exists'}]}]}}");
  }
  std::string gathered() {
    for (int i = 0; i < 3; ++i) w.run(plan_role_aggregation(w.table(roles), {"", "all"}));
    std::string out;
    if (auto* rules = api::array_at(w.table(roles).find({"", "all"})->body(), {"rules"}))
      for (auto& r : *rules) out.append(api::array_at(r, {"verbs"})->front().get_string()).append(" ");
    return out;
  }
  std::vector<std::string> concerned(const api::object_ptr& before, const api::object_ptr& after) {
    std::vector<std::string> out;
    for (auto& key : aggregated_by(w.table(roles), before.get(), after.get())) out.push_back(key.name);
    return out;
  }
};

TEST_F(role_aggregation, gathers_by_selector_then_by_name_each_rule_once) {
  gatherer();
  role("{'metadata':{'name':'a','labels':{'also':''}},'rules':[{'verbs':['third']}]}");
  role("{'metadata':{'name':'c','labels':{'to':'all'}},'rules':[{'verbs':['second']},{'verbs':['first']}]}");
  role("{'metadata':{'name':'b','labels':{'to':'all','also':''}},'rules':[{'verbs':['first']}]}");
  role("{'metadata':{'name':'d'},'rules':[{'verbs':['no']}]}");
  EXPECT_EQ(gathered(), "first second third ");
  EXPECT_TRUE(plan_role_aggregation(w.table(roles), {"", "all"}).idle()) << "what is right is not written again";
  w.edit(roles, {"", "c"}, [](auto& o) { api::erase_at(o, {"metadata", "labels"}); });
  EXPECT_EQ(gathered(), "first third ");
}

TEST_F(role_aggregation, leaves_ordinary_roles_and_missing_ones_alone) {
  role("{'metadata':{'name':'all','labels':{'to':'all'}},'rules':[{'verbs':['own']}]}");
  EXPECT_EQ(gathered(), "own ");
  EXPECT_TRUE(plan_role_aggregation(w.table(roles), {"", "none"}).idle());
}

TEST_F(role_aggregation, a_change_concerns_those_that_gather_the_role_or_did) {
  gatherer();
  role("{'metadata':{'name':'more','labels':{'to':'all'}},'aggregationRule':{'clusterRoleSelectors':["
       "{'matchLabels':{'to':'more'}}]}}");
  auto labelled = [](const char* value) {
    return api::object::make(document("{'metadata':{'name':'x','labels':{'to':'" + std::string(value) + "'}}}"));
  };
  using names = std::vector<std::string>;
  EXPECT_EQ(concerned({}, labelled("more")), names{"more"});
  EXPECT_EQ(concerned(labelled("all"), labelled("more")), (names{"all", "more"}));
  EXPECT_EQ(concerned(labelled("all"), {}), names{"all"});
  EXPECT_EQ(concerned({}, labelled("none")), names{});
  auto more = w.table(roles).find({"", "more"});
  EXPECT_EQ(concerned(more, more), (names{"more", "all"})) << "one that gathers may be gathered";
}

} // namespace

} // namespace troupe::policies::controllers
