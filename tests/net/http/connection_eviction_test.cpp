#include "net/http/connection_eviction.hpp"
#include <gmock/gmock.h>

namespace troupe::net::http {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(connection_eviction, nothing_is_closed_within_the_limits) {
  EXPECT_THAT(connections_to_close({}, 0, 0), IsEmpty());
  EXPECT_THAT(connections_to_close({{"a", "", 5}, {"b", "jane", 5}}, 10, 2), IsEmpty());
}

TEST(connection_eviction, a_client_loses_its_largest_and_then_its_oldest_connection) {
  const std::vector<open_connection> open{{"a", "jane", 1}, {"a", "jane", 1}, {"a", "jane", 9}, {"a", "jane", 1}};
  EXPECT_THAT(connections_to_close(open, 2, 10), ElementsAre(2, 0));
  EXPECT_THAT(connections_to_close(open, 100, 1), ElementsAre(2, 0, 1));
}

TEST(connection_eviction, many_small_connections_do_not_displace_a_larger_one_of_another_client) {
  for (const auto* address : {"admin-host", "other-host"}) {
    std::vector<open_connection> open{{"admin-host", "admin", 10}};
    open.resize(101, {address, "tenant", 1});
    const auto closed = connections_to_close(open, 30, 1000);
    EXPECT_EQ(closed.size(), 80U);
    EXPECT_THAT(closed, ::testing::Not(::testing::Contains(0))) << address;
  }
}

TEST(connection_eviction, many_addresses_or_credentials_gain_nothing) {
  std::vector<open_connection> open{{"admin-host", "admin", 10}};
  for (int i = 0; i < 100; ++i) {
    open.push_back({"anonymous-" + std::to_string(i), "", 1});
    open.push_back({"tenant-host", "token-" + std::to_string(i), 1});
  }
  const auto closed = connections_to_close(open, 50, 1000);
  EXPECT_EQ(closed.size(), 160U);
  EXPECT_THAT(closed, ::testing::Not(::testing::Contains(0)));
}

TEST(connection_eviction, a_new_handshake_outlasts_a_flood_from_its_own_address) {
  const std::vector<open_connection> open(100, {"127.0.0.1", "", 1});
  EXPECT_THAT(connections_to_close(open, 97, 1000), ElementsAre(0, 1, 2));
}

} // namespace
} // namespace troupe::net::http
