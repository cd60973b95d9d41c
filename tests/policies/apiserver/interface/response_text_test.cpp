#include "policies/apiserver/interface/negotiation.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::routing {
namespace {

TEST(response_text, the_pretty_parameter_overrides_the_user_agent) {
  EXPECT_TRUE(wants_indented("", "curl/8.14.1"));
  EXPECT_TRUE(wants_indented("true", "kubectl/v1.36.3"));
  EXPECT_FALSE(wants_indented("", "kubectl/v1.36.3"));
  EXPECT_FALSE(wants_indented("false", "Mozilla/5.0"));
}

TEST(response_text, indents_json_but_not_the_content_of_strings) {
  EXPECT_EQ(indent_json(R"({"a":[1,{"b":null}],"c":{},"d":[],"e":"{\", : [\\"})"
                        "\n"),
            R"({
  "a": [
    1,
    {
      "b": null
    }
  ],
  "c": {},
  "d": [],
  "e": "{\", : [\\"
}
)");
}

TEST(response_text, leaves_deeply_nested_json_compact) {
  const auto deep = std::string(1000, '[') + std::string(1000, ']');
  EXPECT_EQ(indent_json(deep), deep);
}

TEST(response_text, indents_a_list_in_parts) {
  EXPECT_EQ(indent_json(R"({"items":[{"a":1})") + indent_json(R"(,{"b":[2]})", 2) + indent_json(",{}]}\n", 2),
            indent_json(R"({"items":[{"a":1},{"b":[2]},{}]})"));
}

} // namespace
} // namespace troupe::policies::routing
