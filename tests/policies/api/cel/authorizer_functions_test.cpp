#include "policies/api/cel/cel.hpp"
#include "policies/api/json.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cel {

struct cel_authorizer : testing::Test {
  result run(std::string_view source) {
    const variable variables[] = {{"authorizer", authorizer_type()}};
    const api::json::value sender = R"({"user":"jane"})";
    return scope({{"authorizer", &sender}},
                 [this](const api::json::object& spec) {
                   asked = api::json::serialize(spec);
                   return api::json::object{{"allowed", true}, {"reason", "why not"}};
                 })
        .evaluate(compile(source, variables).value());
  }
  std::string asked;
};

TEST_F(cel_authorizer, asks_for_what_the_chain_of_calls_says) {
  EXPECT_TRUE(run("authorizer.group('apps').resource('deployments').namespace('d').check('get').allowed()").is_true());
  EXPECT_EQ(
      asked,
      R"({"user":"jane","resourceAttributes":{"group":"apps","resource":"deployments","namespace":"d","verb":"get"}})");
  EXPECT_EQ(run("authorizer.serviceAccount('d', 'a').path('/x').check('get').reason()").text(), "why not");
  EXPECT_TRUE(asked.starts_with(R"({"user":"system:serviceaccount:d:a")")) << asked;
  EXPECT_EQ(run("authorizer.path(' ').check('get').allowed()").error, "path must not be empty");
}

TEST_F(cel_authorizer, an_expression_can_afford_two_checks) {
  EXPECT_TRUE(run("[1, 2].all(n, authorizer.path('/x').check('get').allowed())").is_true());
  EXPECT_TRUE(run("[1, 2, 3].all(n, authorizer.path('/x').check('get').allowed())").over_limit);
}

TEST(cel_scope, computes_a_binding_once_and_only_if_it_is_needed) {
  const variable variables[] = {{"v.all", list_of(int_type())}, {"v.bad", int_type()}};
  const auto all = compile("lists.range(1000)", {}).value(), bad = compile("1 / 0", {}).value();
  scope shared({{"v.all", nullptr, &all}, {"v.bad", nullptr, &bad}});
  const auto sized = compile("v.all.size() == 1000 || v.bad > 0", variables).value();
  EXPECT_GT(shared.evaluate(sized).cost, 1000U);
  const auto again = shared.evaluate(sized);
  EXPECT_TRUE(again.is_true());
  EXPECT_LT(again.cost, 10U);
  EXPECT_EQ(shared.evaluate(compile("v.bad", variables).value()).error,
            R"(composited variable "bad" fails to evaluate: division by zero)");
}

} // namespace troupe::policies::cel
