#include "policies/framework/outside_text.hpp"
#include "policies/text/encoding.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies {
namespace {

static_assert(!std::is_constructible_v<std::string, outside_text>);
static_assert(!std::is_constructible_v<std::string_view, outside_text>);
static_assert(!fmt::is_formattable<outside_text>::value);

TEST(outside_text_test, the_text_of_a_namespace_stays_in_it) {
  const auto output = outside_text::from_namespace("default", secrecy::possible, "marker");
  EXPECT_EQ(output.shown_to(audience::administrators()), "marker");
  EXPECT_EQ(output.shown_to(audience::of_namespace("default")), "marker");
  for (const auto& readers : {audience::of_namespace("shop"), audience::cluster(), audience::node_log()})
    EXPECT_EQ(output.shown_to(readers), outside_text::withheld);
}

TEST(outside_text_test, text_without_a_namespace_reaches_only_administrators_and_the_log) {
  for (const auto& each : {outside_text::from_tenants(secrecy::none, "a\nb"), outside_text::from_host("a\nb")}) {
    EXPECT_EQ(each.shown_to(audience::administrators()), "a\nb");
    EXPECT_EQ(each.shown_to(audience::node_log()), "[restricted] a b");
    for (const auto& readers : {audience::of_namespace("shop"), audience::of_namespace(""), audience::cluster()})
      EXPECT_EQ(each.shown_to(readers), outside_text::withheld);
  }
}

TEST(outside_text_test, text_is_safe_for_a_terminal) {
  const auto output = outside_text::from_host("\x1b[1;31mred\x1b[m\r\n\x1b[2J\xff");
  EXPECT_EQ(output.shown_to(audience::administrators()), "red\n\\x1b[2J\xef\xbf\xbd");
}

TEST(outside_text_test, the_limit_includes_escapes_and_the_ellipsis) {
  for (const auto* unit : {"a", "\x01", "\xc3\xa4", "\xff"}) {
    std::string input;
    while (input.size() <= 2 * outside_text::bytes_max)
      input += unit;
    const auto shown = outside_text::from_host(input).shown_to(audience::administrators());
    EXPECT_LE(shown.size(), outside_text::bytes_max);
    EXPECT_TRUE(shown.ends_with("...") && troupe::text::is_utf8(shown));
    EXPECT_EQ(printable_excerpt(shown, outside_text::bytes_max), shown) << "a second pass changes nothing";
  }
  EXPECT_EQ(printable_excerpt("abcd", 4), "abcd");
  EXPECT_EQ(printable_excerpt("abcde", 4), "a...");
  EXPECT_EQ(printable_excerpt("abcde", 2), "..");
}

} // namespace
} // namespace troupe::policies
