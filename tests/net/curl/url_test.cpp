#include "net/curl/url.hpp"
#include <gtest/gtest.h>

namespace troupe::net::curl {

TEST(redirect_target, resolves_relative_locations_and_accepts_only_http) {
  const auto target = [](std::string_view location) {
    const auto found = redirect_target(http::parse_url("https://[::1]:5000/v2/a/b?x=1").value(), location);
    return found ? text_of(*found) : "none";
  };
  EXPECT_EQ(target("http://s.test:80/a/../b?sig=%2B+"), "http://s.test/a/../b?sig=%2B+");
  EXPECT_EQ(target("//s.test/c"), "https://s.test/c");
  EXPECT_EQ(target("/c?sig=%2B"), "https://[::1]:5000/c?sig=%2B");
  EXPECT_EQ(target("../c"), "https://[::1]:5000/v2/c");
  EXPECT_EQ(target("c?sig=a+b%2F%3d&x=/../"), "https://[::1]:5000/v2/a/c?sig=a+b%2F%3d&x=/../");
  EXPECT_EQ(target("?y=2"), "https://[::1]:5000/v2/a/b?y=2");
  EXPECT_EQ(target("/c d/%2F#part"), "https://[::1]:5000/c%20d/%2F");
  for (const auto* location : {"", "file:///nothing", "ftp://s.test/c"})
    EXPECT_EQ(target(location), "none") << location;
}

} // namespace troupe::net::curl
