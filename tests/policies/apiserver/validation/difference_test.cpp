#include "policies/apiserver/validation/difference.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::validation {
namespace {

std::string numbered(int from, int to, int without = -1) {
  std::string out;
  for (int i = from; i <= to; ++i)
    if (i != without) out += (out.empty() ? "" : "\n") + std::to_string(i);
  return out;
}

TEST(unified_diff, shows_three_lines_around_a_change) {
  EXPECT_EQ(unified_diff(numbered(1, 9), numbered(1, 9)), "");
  EXPECT_EQ(unified_diff(numbered(1, 9), numbered(1, 9, 5)), "@@ -2,7 +2,6 @@\n 2\n 3\n 4\n-5\n 6\n 7\n 8\n");
  EXPECT_EQ(unified_diff("a", "b"), "@@ -1 +1 @@\n-a\n+b\n");
  EXPECT_EQ(unified_diff("a\nb", "a\nx\nb"), "@@ -1,2 +1,3 @@\n a\n+x\n b\n");
}

TEST(unified_diff, begins_anew_behind_a_long_equal_part) {
  auto before = "x\n" + numbered(1, 10) + "\ny", after = "z\n" + numbered(1, 10) + "\ny\ne";
  EXPECT_EQ(unified_diff(before, after), "@@ -1,4 +1,4 @@\n-x\n+z\n 1\n 2\n 3\n@@ -10,3 +10,4 @@\n 9\n 10\n y\n+e\n");
}

TEST(unified_diff, gives_up_before_it_takes_long) {
  std::string a, b;
  for (int i = 0; i < 20'000; ++i) {
    a += std::to_string(i % 199) + "\n";
    b += std::to_string(i * 7 % 199) + "\n";
  }
  EXPECT_LT(unified_diff(a, b).size(), a.size() + b.size() + 2'000'000);
}

TEST(pretty, indents_by_one_blank) {
  EXPECT_EQ(pretty(api::json::parse(R"({"a":[1,{"b":null}],"c":{},"d":"x"})")),
            "{\n \"a\": [\n  1,\n  {\n   \"b\": null\n  }\n ],\n \"c\": {},\n \"d\": \"x\"\n}");
}

} // namespace
} // namespace troupe::policies::validation
