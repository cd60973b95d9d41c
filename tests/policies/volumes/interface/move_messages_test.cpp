#include "policies/volumes/interface/move_messages.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(move_messages_test, a_request_keeps_its_format) {
  EXPECT_EQ((transfer_request{"1f", "h", "v", 5, 3}.encode()),
            R"({"id":"1f","handle":"h","volume":"v","capacity":5,"bytes":3})");
}

TEST(move_messages_test, a_response_keeps_its_keys) {
  const std::string released = R"({"bytes":1,"complete":true,"files":2,"copiedBytes":3,"done":true,"hidden":true})";
  EXPECT_EQ((transfer_response{1, true, 2, 3, true, true}.encode()), released);
  EXPECT_EQ(transfer_response::decode(released).encode(), released);
}

TEST(move_messages_test, a_false_size_cannot_overflow_a_sum) {
  EXPECT_EQ(transfer_response::decode(R"({"bytes":9223372036854775807})").bytes, std::int64_t{1} << 48);
  EXPECT_EQ(transfer_response::decode(R"({"bytes":-1})").bytes, 0);
}

} // namespace
} // namespace troupe::policies::cluster
