#include "policies/text/byte_scan.hpp"
#include "policies/text/encoding.hpp"
#include <gtest/gtest.h>

namespace troupe::text {

TEST(byte_scan, finds_every_byte_at_every_position) {
  for (int byte = 0; byte < 256; ++byte) {
    for (std::size_t at = 0; at < 300; ++at) {
      std::string input(at < 40 ? 40 : 300, 'x');
      input[at] = static_cast<char>(byte);
      ASSERT_EQ(plain_json_prefix(input), byte < ' ' || byte == '"' || byte == '\\' ? at : input.size()) << byte;
      ASSERT_EQ(find_invalid_utf8(input), byte >= 0x80 ? at : std::string::npos) << byte;
    }
  }
}

} // namespace troupe::text
