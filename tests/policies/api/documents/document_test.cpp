#include "policies/api/documents/document.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::documents {
namespace {

std::string read(std::string_view text, const document_options& options = {}) {
  auto got = document::read(text, options);
  return got ? api::json::serialize(got->value()) : "!" + got.error().text();
}

TEST(document, is_yaml_or_json) {
  EXPECT_EQ(read("a: 1\nb: [yes, 010]\n"), R"({"a":1,"b":[true,8]})");
  EXPECT_EQ(read("{\n\t\"a\": \"\\ud83d\\ude00\\/\"\n}"), "{\"a\":\"\U0001f600/\"}");
  EXPECT_EQ(read("# nothing\n"), "null");
  EXPECT_EQ(read("---\na: 1\n---\n# the end\n"), R"({"a":1})");
  EXPECT_EQ(read("%YAML 1.2\n---\na: 1\n...\n"), R"({"a":1})");
}

TEST(document, keeps_the_text_of_scalars_on_demand) {
  EXPECT_EQ(read("a: off\nb: 010\nc: 1.10\nd:\ne: .inf\nf: ''\n", {.as_written = true}),
            R"({"a":"off","b":"010","c":"1.10","d":null,"e":".inf","f":""})");
  EXPECT_EQ(read(R"({"a": 1.10, "b": true, "c": null})", {.as_written = true}), R"({"a":"1.10","b":"true","c":null})");
}

TEST(document, reads_as_kubectl_on_demand) {
  EXPECT_EQ(read("a: 1\na: 2\n---\nb: 1\n", {.lenient = true}), R"({"a":2})");
}

TEST(document, knows_where_its_fields_are) {
  auto got = document::read("a: 1\nrules:\n- level: x\n- users: [u]\n  a.b: {c: 1}\n");
  ASSERT_TRUE(got);
  EXPECT_EQ(got->at("a"), (text_place{1, 1}));
  EXPECT_EQ(got->at("rules[0].level"), (text_place{3, 3}));
  EXPECT_EQ(got->at("rules[1].users[0]"), (text_place{4, 11}));
  EXPECT_EQ(got->at("rules[1].a.b.c"), (text_place{5, 9}));
  EXPECT_EQ(got->at("rules[1].missing"), (text_place{4, 3})) << "the place of what is around it";
  EXPECT_EQ(got->at("rules[7].level"), (text_place{2, 1}));
  EXPECT_EQ(got->at(""), (text_place{1, 1}));
  EXPECT_EQ(got->wrong("a", "is one", "say two").text("f"), "f: line 1, column 1: is one; say two");
}

TEST(document, a_body_is_an_object_or_nothing) {
  EXPECT_TRUE(read_object("")->empty());
  EXPECT_EQ(read_object(R"({"voters": 3})")->at("voters"), 3);
  EXPECT_EQ(read_object("[1]").error().message(), R"(line 1, column 1: this is not an object; write {"name": value})");
  EXPECT_TRUE(read_object("{\"a\" 1}").error().message().starts_with("line 1, column "));
}

} // namespace
} // namespace troupe::policies::documents
