#include "policies/api/documents/yaml_writer.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::documents {
namespace {

namespace json = api::json;

TEST(yaml_writer, writes_blocks) {
  const json::object it{{"name", "web"},
                        {"empty", {{"list", json::array{}}, {"map", json::object{}}, {"none", nullptr}}},
                        {"list", {1, 0.5, json::object{{"a", true}, {"b", "c d"}}, json::array{"x", "z"}}}};
  EXPECT_EQ(write_yaml(it), "name: web\n"
                            "empty:\n"
                            "  list: []\n"
                            "  map: {}\n"
                            "  none: null\n"
                            "list:\n"
                            "  - 1\n"
                            "  - 0.5\n"
                            "  - a: true\n"
                            "    b: c d\n"
                            "  - - x\n"
                            "    - z\n");
  EXPECT_EQ(write_yaml("a"), "a\n");
}

TEST(yaml_writer, a_text_stays_a_text) {
  for (auto text : {"yes",  "No",  "on",    "y",    "null",       "~",  "",   "010",
                    "0x1F", "1e3", "1_000", "1:30", "2024-01-01", ".5", "-1", "2024-01-01T00:00:00Z",
                    "=",    "<<",  "- a",   "a: b", "a #b",       " a", "a ", "*a",
                    "&a",   "!a",  "@a"})
    EXPECT_EQ(yaml_string(text), '"' + std::string(text) + '"');
  for (auto text : {"web", "10.96.0.10", "127.0.0.1:6443", "https://a.b:1/c", "a:b", "a#b", "1.10.2", "/var/lib", "v1"})
    EXPECT_EQ(yaml_string(text), text);
  EXPECT_EQ(yaml_string("a\n\"\\\t\x01\u0085\u2028"), R"("a\n\"\\\t\x01\x85\L")");
}

} // namespace
} // namespace troupe::policies::documents
