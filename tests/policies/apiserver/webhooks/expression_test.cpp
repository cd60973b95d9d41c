#include "policies/apiserver/webhooks/admission_review.hpp"
#include "tests/policies/apiserver/webhooks/hooks.hpp"

namespace troupe::policies::webhooks {

TEST(request_expression, asks_the_authorizer_about_the_sender_within_one_budget) {
  auto of = creation_of("", "v1", "pods", "eviction");
  of.by.name = "jane";
  const auto request = admission_request(of, *of.type, nullptr, nullptr, "");
  request_scope scope(request, [](const api::json::object& spec) {
    return api::json::object{
        {"allowed",
         spec.at("user") == "jane" && api::string_at(spec, {"resourceAttributes", "subresource"}) == "eviction"}};
  });
  const auto check =
      compile_expression("authorizer.requestResource.check('force').allowed()", request_variables(), outcome::truth);
  for (int i = 0; i < 28; ++i)
    ASSERT_TRUE(scope.evaluate(check).is_true());
  EXPECT_THAT(scope.evaluate(check).error, testing::HasSubstr("running out of cost budget"));
}

} // namespace troupe::policies::webhooks
