#include "policies/runtime/interface/registry_response.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {

TEST(registry_response, throttled_requests_get_five_attempts_on_any_host) {
  for (const int status : {408, 429}) {
    EXPECT_TRUE(retry_delay({.number = 4, .status = status, .previous_status = status, .last_host = false}));
    EXPECT_FALSE(retry_delay({.number = 5, .status = status}));
  }
}

TEST(registry_response, server_errors_are_retried_once_and_only_on_the_last_host) {
  for (const int status : {500, 503, 504}) {
    EXPECT_TRUE(retry_delay({.status = status}));
    EXPECT_FALSE(retry_delay({.number = 2, .status = status, .previous_status = status}));
    EXPECT_FALSE(retry_delay({.status = status, .last_host = false}));
  }
  for (const int status : {200, 400, 403, 404, 501})
    EXPECT_FALSE(retry_delay({.status = status})) << status;
  EXPECT_TRUE(retry_delay({.number = 2, .status = 0}));
  EXPECT_FALSE(retry_delay({.status = 0, .last_host = false}));
}

TEST(registry_response, only_a_short_retry_after_is_honored) {
  EXPECT_EQ(retry_delay({.status = 429, .retry_after = "2"}).value().count(), 2000);
  for (const auto* other : {"21600", "-1", "Fri, 31 Dec 1999 23:59:59 GMT", ""})
    EXPECT_EQ(retry_delay({.number = 2, .status = 429, .retry_after = other}).value().count(), 100) << other;
}

TEST(registry_response, only_registry_errors_are_quoted) {
  EXPECT_EQ(server_message(R"({"errors":[{"code":"NAME_UNKNOWN","message":"a\nb"},7,{"message":"c"}]})"),
            " - Server message: name unknown: a b; c");
  for (const auto* other : {"", "<html>secret</html>", R"({"token":"secret"})", R"({"errors":"secret"})"})
    EXPECT_EQ(server_message(other), "") << other;
  EXPECT_EQ(server_message(R"({"errors":[{"message":")" + std::string(5000, 'x') + R"("}]})").size(), 1024u);
}

TEST(registry_response, query_values_are_redacted) {
  EXPECT_EQ(redacted_url("https://a/b"), "https://a/b");
  EXPECT_EQ(redacted_url("https://a/b?sig=x=y&ns=docker.io&bare"), "https://a/b?sig=REDACTED&ns=docker.io&REDACTED");
}

} // namespace troupe::policies::oci
