#include "objects.hpp"

namespace troupe::policies::cloud {
namespace {

TEST(protocol_test, what_is_missing_is_never_taken_for_nothing) {
  for (auto asked : {operation::describe, operation::ensure_balancer, operation::list_balancers, operation::list_routes,
                     operation::get_instance})
    for (auto* text : {"{}", "", "[]", "<html>", R"({"items":null,"ingress":7,"exists":"no","name":[]})"})
      EXPECT_FALSE(read_answer(asked, text).ok()) << asked << " " << text;
  EXPECT_FALSE(read_answer(operation::get_instance, R"({"exists":true})").ok());
  EXPECT_TRUE(read_answer(operation::get_instance, R"({"exists":false})").ok());
  EXPECT_TRUE(read_answer(operation::delete_balancer, "{}").ok());
  EXPECT_FALSE(read_answer(operation::delete_balancer, R"({"error":{"code":1}})").ok());
}

TEST(protocol_test, failures_and_times_are_bounded) {
  auto a = read_answer(operation::describe,
                       R"({"retryAfterSeconds":1e30,"final":true,"error":"x)" + std::string(498, 'x') + "ää\"}");
  EXPECT_EQ(a.error, std::string(499, 'x'));
  EXPECT_EQ(a.retry_after, std::chrono::minutes(10));
  EXPECT_TRUE(a.final);
  auto facts = facts_of(document(R"({"timeoutSeconds":-1,"resyncSeconds":0.001})"));
  EXPECT_EQ(facts.timeout, std::chrono::milliseconds(500));
  EXPECT_EQ(facts.resync, std::chrono::milliseconds(500));
  EXPECT_EQ(facts_of(document(R"({"resyncSeconds":0})")).resync.count(), 0);
}

} // namespace
} // namespace troupe::policies::cloud
