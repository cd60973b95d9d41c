#include "policies/api/schema/yaml_reader.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {

TEST(yaml_events, a_word_in_brackets_may_end_with_a_colon) {
  // Each text, and what kubectl 1.32 makes of it.
  constexpr std::pair<std::string_view, std::string_view> made[] = {
      {"ä: 1\nb: [a, fd00::]\n", R"({"ä":1,"b":["a","fd00::"]})"},
      {"a: [b:,c]\nb: {\"c\":[1], d: e:}\n", R"({"a":["b:","c"],"b":{"c":[1],"d":"e:"}})"},
      {"a: [b:]\nc: 'd:]'\ne: |\n  f:{\n", R"({"a":["b:"],"c":"d:]","e":"f:{\n"})"}};
  for (auto& [text, wanted] : made) {
    document_tree tree;
    std::vector<std::string> duplicates;
    ASSERT_TRUE(read_yaml(text, {}, tree, duplicates)) << text;
    EXPECT_EQ(json::serialize(to_json(*tree.root)), wanted);
  }
}

} // namespace troupe::policies::schema
