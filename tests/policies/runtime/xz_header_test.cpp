#include "policies/runtime/xz_header.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(xz_header, finds_the_dictionary_after_sizes_and_other_filters) {
  using namespace std::string_literals;
  const auto stream = std::string(xz_magic) + "\0\4crc4"s;
  EXPECT_EQ(xz_dictionary_bytes(stream + "\2\0\x21\1\x16"s), 8U << 20U);
  const auto with_sizes = stream + "\4\xc1\x80\1\5\3\1\0\x21\1\x24"s;
  EXPECT_EQ(xz_dictionary_bytes(with_sizes), 1U << 30U);
  for (std::size_t size = 0; size < with_sizes.size(); ++size)
    EXPECT_EQ(xz_dictionary_bytes(with_sizes.substr(0, size)), 0U) << size;
}

} // namespace
} // namespace troupe::policies::oci
