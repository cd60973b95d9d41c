#include "policies/text/tcp_socket.hpp"
#include <gtest/gtest.h>

namespace troupe::text {

TEST(tcp_socket_test, reads_padded_columns) {
  const auto socket =
      parse_tcp_socket("  12: 0100007F:1F90 0600F40A:D431 01 00000000:00000000 02:000AFC7E 00000000  1000        0 "
                       "5000000000 2 0000000000000000 20 4 30 10 -1")
          .value_or(tcp_socket());
  EXPECT_EQ(socket.address.to_string(), "127.0.0.1");
  EXPECT_EQ(socket.port, 8080);
  EXPECT_EQ(socket.state, tcp_state::established);
  EXPECT_EQ(socket.uid, 1000U);
  EXPECT_EQ(socket.inode, 5'000'000'000U);
}

// A missing user ID must not become 0, because the dashboard authorizes by it.
TEST(tcp_socket_test, rejects_every_truncated_line_and_every_malformed_field) {
  const std::string line = "0: 0100007F:1F90 - 0A - - - 1000 - 7";
  ASSERT_TRUE(parse_tcp_socket(line));
  for (std::size_t i = 2; i < line.size(); ++i) {
    EXPECT_FALSE(parse_tcp_socket(line.substr(0, i))) << i;
    auto changed = line;
    changed[i] = 'x';
    EXPECT_EQ(parse_tcp_socket(changed).has_value(), line[i] == '-') << changed;
  }
}

} // namespace troupe::text
