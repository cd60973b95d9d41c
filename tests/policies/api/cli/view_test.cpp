#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/view.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlView, WhatIsMissingIsEmpty) {
  const auto document = parse_json(R"({"a":{"b.c":[1,{"name":"x"}]}})");
  const view seen = document;
  EXPECT_EQ(seen["a"].member("b.c").item(0).number(), 1);
  EXPECT_TRUE(seen["a"].member("b.c").item_with("name", "x"));
  EXPECT_FALSE(seen["a.b.c"]);
  EXPECT_EQ(seen["a.none"].item(3)["x"].text("-"), "-");
}

TEST(KubectlView, WritesJsonAsGoDoes) {
  auto document = parse_json(R"({"z":"<a&>\n","a":[],"n":2.0,"gone":{"x":1}})");
  erase(document, "gone.x");
  place(document, "m.k") = 0.5;
  EXPECT_EQ(go_json(document), R"({"a":[],"gone":{},"m":{"k":0.5},"n":2,"z":"\u003ca\u0026\u003e\n"})");
  EXPECT_EQ(go_json(parse_json(R"({"b":[1],"a":{}})"), {2, false}), "{\n  \"b\": [\n    1\n  ],\n  \"a\": {}\n}");
  EXPECT_EQ(go_json(parse_json("[1.25e-5,1e-7,1e21]")), "[0.0000125,1e-7,1e+21]");
  EXPECT_THROW(std::ignore = parse_json("{"), failure);
}

} // namespace
} // namespace troupe::policies::kubectl
