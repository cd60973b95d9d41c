#include "policies/text/strings.hpp"
#include <cstdint>
#include <gtest/gtest.h>

namespace troupe::text {

TEST(text_strings, trims_both_ends) {
  EXPECT_EQ(trim(" \ta b\r\n"), "a b");
  EXPECT_EQ(trim(" \n"), "");
  EXPECT_EQ(trim("/a/", "/"), "a");
  EXPECT_EQ(trim_blanks("\t a\n "), "a\n");
}

TEST(text_strings, changes_the_case_of_ascii_only) {
  EXPECT_EQ(lower("AZ@[Ä"), "az@[Ä");
  EXPECT_EQ(upper("az`{ä"), "AZ`{ä");
  EXPECT_TRUE(iequals("Host", "hOST"));
  EXPECT_FALSE(iequals("Host", "Hosts"));
  EXPECT_FALSE(iequals("@", "`"));
}

TEST(text_strings, split_and_join_keep_empty_parts) {
  EXPECT_EQ(split("", ',').size(), 1U);
  EXPECT_EQ(join(split(",a,,b,", ','), "; "), "; a; ; b; ");
}

TEST(text_strings, does_not_replace_inside_a_replacement) { EXPECT_EQ(replace_all("a-a", "a", "aa"), "aa-aa"); }

TEST(text_strings, parses_only_whole_integers_in_range) {
  EXPECT_EQ(parse_integer<int>("-007"), -7);
  EXPECT_EQ(parse_integer<int>("fF", 16), 255);
  for (const auto* input : {"", "+1", "-1", " 1", "1 ", "1.0", "256"})
    EXPECT_FALSE(parse_integer<std::uint8_t>(input)) << input;
  EXPECT_FALSE(all_digits(""));
}

TEST(text_strings, converts_hexadecimal_digits) {
  EXPECT_EQ(to_hex("\x01\xfe"), "01fe");
  EXPECT_EQ(hex_value('F'), 15);
  EXPECT_EQ(hex_value('g'), -1);
}

TEST(text_strings, take_until_keeps_empty_fields_and_consumes_the_last_one) {
  std::string_view rest = "a,,b";
  for (const std::string_view expected : {"a", "", "b", ""})
    EXPECT_EQ(take_until(rest, ','), expected);
}

TEST(text_strings, leading_number_ignores_the_rest_and_has_a_fallback) {
  EXPECT_EQ(leading_number<int>("12 kB"), 12);
  EXPECT_EQ(leading_number<int>("x"), 0);
  EXPECT_EQ(leading_number<int>("99999999999", -1), -1);
}

} // namespace troupe::text
