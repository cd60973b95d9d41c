#include "policies/framework/peer_error.hpp"
#include <gtest/gtest.h>

namespace troupe::policies {
namespace {

TEST(peer_error, the_code_decides_whatever_the_message_says) {
  using enum peer_error;
  for (const auto code : {other, node_removed, node_cloned, unsupported_query, untrusted_caller, no_store, not_a_member,
                          waiting_for_store}) {
    EXPECT_EQ(peer_error_in(with_code(api::unauthorized("it has no store"), code).document()), code);
    EXPECT_EQ(peer_error_in(error_report("this node was removed from the cluster", code)), code);
  }
}

TEST(peer_error, the_messages_of_earlier_releases_are_recognized) {
  const auto in_status = [](const char* message) { return peer_error_in(api::unauthorized(message).document()); };
  EXPECT_EQ(in_status("this node was removed from the cluster: to let it in again"), peer_error::node_removed);
  EXPECT_EQ(in_status("node a is already running elsewhere, so this data directory is a copy"),
            peer_error::node_cloned);
  EXPECT_EQ(in_status("waiting for the store: n2 is unreachable"), peer_error::waiting_for_store);
  EXPECT_EQ(in_status("the token was removed"), peer_error::other);
  EXPECT_EQ(peer_error_in({{"error", "this version does not support the query \"upgrade\""}, {"name", "a"}}),
            peer_error::unsupported_query);
  EXPECT_EQ(peer_error_in(nullptr), peer_error::other);
}

} // namespace
} // namespace troupe::policies
