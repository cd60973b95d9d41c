#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::load_balancer {
namespace {

TEST(address_pool_test, prefixes_lose_the_addresses_of_their_network) {
  const auto pool = parse_pool("192.0.2.0/24, 198.51.100.0-198.51.100.3,203.0.113.8/31,fd00::/126");
  std::string text;
  for (auto& span : pool.value())
    text += services::to_text(span.first) + "-" + services::to_text(span.last) + " ";
  EXPECT_EQ(text, "192.0.2.1-192.0.2.254 198.51.100.0-198.51.100.3 203.0.113.8-203.0.113.9 fd00::1-fd00::3 ");
  EXPECT_TRUE(parse_pool("")->empty());
}

TEST(address_pool_test, says_what_is_wrong) {
  EXPECT_TRUE(parse_pool("192.0.2.1,192.0.2.5-9")
                  .error()
                  .message()
                  .starts_with("\"192.0.2.5-9\" is not an address, range or CIDR"));
  for (auto* unusable : {"127.0.0.2", "0.0.0.0/0", "100.0.0.0-200.0.0.0", "224.0.0.1", "fe80::1", "::/0"})
    EXPECT_TRUE(parse_pool(unusable).error().message().ends_with("that other hosts cannot connect to")) << unusable;
}

} // namespace
} // namespace troupe::policies::load_balancer
