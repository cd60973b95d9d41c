#include "policies/text/error.hpp"
#include <cerrno>
#include <gtest/gtest.h>

namespace troupe {

TEST(Error, ContextKeepsTheCodeAndTheCause) {
  const error_or<int> opened = failure(error::from_errno("listen on :80", EADDRINUSE));
  const error_or<> started = failure("start the ingress", opened.error());
  EXPECT_EQ(started.error().code(), error_code::in_use);
  EXPECT_EQ(started.error().message(), "start the ingress: listen on :80: Address already in use");
  ASSERT_NE(started.error().cause(), nullptr);
  EXPECT_EQ(*started.error().cause(), opened.error());
}

TEST(Error, FormatsAsItsMessage) {
  const error plain("a \"{}\"");
  EXPECT_EQ(fmt::format("{0} {0:?}", plain), R"(a "{}" "a \"{}\"")");
  EXPECT_EQ(plain.code(), error_code::unknown);
  EXPECT_EQ(plain.cause(), nullptr);
}

} // namespace troupe
