#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/text.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlText, ReadsDurationsAsGoDoes) {
  EXPECT_EQ(parse_duration("1h1.5m20ms").value().count(), 3'690'020);
  EXPECT_EQ(parse_duration("-1s").value().count(), -1000);
  for (const auto* wrong : {"", "5", "s", "1d", "1s-2s", "infs", "99999999999999h"})
    EXPECT_FALSE(parse_duration(wrong)) << wrong;
}

TEST(KubectlText, KeepsOrdersAwayFromTerminals) {
  EXPECT_EQ(printable("a\x1b[2J\r"), "a^[[2J\\r");
  EXPECT_EQ(printable("\xc2\x9bJ\b\t\n\xc3\xa9"), "\\x9bJ\\x08\t\n\xc3\xa9");
  EXPECT_EQ(quote("a\"\x1b"), R"("a\"\x1b")");
}

TEST(KubectlText, SelectorsOfBothForms) {
  EXPECT_EQ(selector_query(parse_json(R"({"b":"2","a":"1"})")), "a=1,b=2");
  EXPECT_EQ(selector_query(parse_json(R"({"matchExpressions":[{"key":"a","operator":"In","values":["x"]}]})")),
            "a in (x)");
}

} // namespace
} // namespace troupe::policies::kubectl
