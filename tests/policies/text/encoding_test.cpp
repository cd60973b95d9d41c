#include "policies/text/encoding.hpp"
#include <gtest/gtest.h>

namespace troupe::text {

TEST(text_encoding, writes_and_counts_utf8) {
  std::string out;
  for (const char32_t character : {U'a', U'\u00f1', U'\u20ac', U'\U0001f600'})
    append_utf8(out, character);
  EXPECT_EQ(out, "a\u00f1\u20ac\U0001f600");
  EXPECT_EQ(count_characters(out), 4U);
  EXPECT_TRUE(is_utf8(out));
  EXPECT_EQ(find_invalid_utf8(out + "\xff"), out.size());
}

TEST(text_encoding, converts_percent_escapes) {
  EXPECT_EQ(percent_encode("a /\xe9", [](char c) { return c == 'a'; }), "a%20%2F%E9");
  EXPECT_EQ(percent_decode("a+%2f%E9"), "a+/\xe9");
  EXPECT_EQ(percent_decode("a+%2B", true), "a +");
  for (const auto* malformed : {"%", "%4", "%4g"})
    EXPECT_FALSE(percent_decode(malformed)) << malformed;
}

TEST(text_encoding, uses_short_escapes_only_for_named_characters) {
  EXPECT_EQ(backslash_escape("'\"\n\t\x7f\xe9", "\"\n"), "'\\\"\\n\\x09\\x7f\xe9");
}

TEST(encoding, text_is_cut_between_characters) {
  EXPECT_EQ(first_bytes("a\U0001f600b", 4), "a");
  EXPECT_EQ(first_bytes("a\U0001f600b", 5), "a\U0001f600");
  EXPECT_EQ(last_bytes("a\U0001f600b", 4), "b");
  EXPECT_EQ(last_bytes("a\U0001f600b", 5), "\U0001f600b");
  EXPECT_EQ(last_bytes(std::string(20, '\x80'), 10).size(), 7U) << "binary data is not dropped";
}

} // namespace troupe::text
