#include "policies/text/varint.hpp"
#include <gtest/gtest.h>

namespace troupe::text {
namespace {

TEST(varint, round_trips_and_rejects_invalid_numbers) {
  std::string bytes;
  put_varint(bytes, 300);
  EXPECT_EQ(bytes, "\xac\x02");
  put_varint(bytes, UINT64_MAX);
  std::string_view rest = bytes;
  EXPECT_EQ(take_varint(rest), 300U);
  EXPECT_EQ(take_varint(rest), UINT64_MAX);
  EXPECT_TRUE(rest.empty());
  for (std::string_view invalid : {"", "\x80", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02"}) {
    EXPECT_FALSE(take_varint(invalid));
  }
}

} // namespace
} // namespace troupe::text
