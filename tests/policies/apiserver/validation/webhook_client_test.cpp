#include "policies/apiserver/validation/webhook_client.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::validation {

TEST(webhook_client, is_a_plain_https_address_or_a_service) {
  constexpr std::string_view cases[][2] = {
      {R"({"url":"https://a:8443/b"})", ""},
      {R"({"service":{"namespace":"n","name":"s","port":443,"path":"/a/b/"}})", ""},
      {"{}", "exactly one of url or service is required"},
      {R"({"url":"http://a"})", "'https' is the only allowed URL scheme"},
      {R"({"url":"https://me@a"})", "user information is not permitted"},
      {R"({"url":"https://a?b"})", "query parameters are not permitted"},
      {R"({"url":"https://a/\r\nHost: b"})", "url must be a valid URL"},
      {R"({"service":{"namespace":"n","name":"s","port":443,"path":"/a//b"}})", "segment[1] may not be empty"}};
  for (auto& [client, said] : cases) {
    api::field_errors errors;
    report out(errors);
    check_webhook_client(out, field_path("c"), json::parse(client).as_object());
    ASSERT_EQ(errors.size(), said.empty() ? 0U : 1U) << client;
    EXPECT_THAT(errors.empty() ? "" : errors[0].detail, testing::HasSubstr(std::string(said)));
  }
}

} // namespace troupe::policies::validation
