#include "policies/api/label_syntax.hpp"
#include "policies/text/formats.hpp"
#include <gtest/gtest.h>

namespace troupe::api {

using policies::validation::is_dns_subdomain;
using policies::validation::is_label_value;
using policies::validation::is_qualified_name;

namespace {

TEST(label_syntax, takes_well_formed_keys) {
  for (auto key : {"a", "A1", "a-b_c.d", "example.com/a", "kubernetes.io/os", "1"})
    EXPECT_TRUE(is_qualified_name(key).empty()) << key;
  EXPECT_TRUE(is_qualified_name(std::string(63, 'x')).empty());
  EXPECT_TRUE(is_qualified_name(std::string(253, 'x') + "/a").empty());
}

TEST(label_syntax, names_the_part_that_is_wrong) {
  EXPECT_EQ(is_qualified_name("/a").front(), "prefix part must be non-empty");
  EXPECT_EQ(is_qualified_name("a/").front(), "name part must be non-empty");
  EXPECT_EQ(is_qualified_name(std::string(64, 'x')).front(), "name part must be no more than 63 bytes");
  EXPECT_EQ(is_qualified_name(std::string(254, 'x') + "/a").front(), "prefix part must be no more than 253 bytes");
  EXPECT_TRUE(is_qualified_name("A/a").front().starts_with("prefix part a lowercase RFC 1123 subdomain must"));
  EXPECT_TRUE(is_qualified_name("a/b/c").front().starts_with("a valid label key must consist of"));
  EXPECT_TRUE(is_qualified_name("-a").front().starts_with("name part must consist of"));
}

TEST(label_syntax, takes_the_empty_value_and_63_characters) {
  EXPECT_TRUE(is_label_value("").empty());
  EXPECT_TRUE(is_label_value(std::string(63, 'x')).empty());
  EXPECT_EQ(is_label_value(std::string(64, 'x')).front(), "must be no more than 63 bytes");
  EXPECT_TRUE(is_label_value("a b").front().starts_with("a valid label must be an empty string"));
}

TEST(label_syntax, subdomains_have_no_empty_label) {
  EXPECT_TRUE(is_dns_subdomain("a.b-c.d").empty());
  for (auto name : {"", ".", "a.", ".a", "a..b", "-a", "a-", "A"}) EXPECT_FALSE(is_dns_subdomain(name).empty()) << name;
}

TEST(label_syntax, quotes_with_escapes) { EXPECT_EQ(quote_string("a\"\\\n\x01"), R"("a\"\\\n\x01")"); }

} // namespace

} // namespace troupe::api
