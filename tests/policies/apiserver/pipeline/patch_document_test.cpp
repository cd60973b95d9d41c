#include "policies/apiserver/pipeline/patched.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

using schema::field_validation;

std::string outcome(std::string_view type, std::string_view text, field_validation how = field_validation::warn) {
  auto read = read_patch(type, text, how);
  if (!read) return std::to_string(read.error().code) + " " + read.error().message;
  auto out = api::json::serialize(read->value);
  for (auto& error : read->strict_errors)
    out += " | " + error;
  return out;
}

TEST(read_patch, tells_what_is_there_twice) {
  constexpr std::string_view twice = R"({"data":{"a":"1","a":"2"}})";
  EXPECT_EQ(outcome(merge_patch_type, twice), R"({"data":{"a":"2"}} | duplicate field "data.a")");
  EXPECT_EQ(outcome(strategic_patch_type, twice), R"({"data":{"a":"2"}} | duplicate field "data.a")");
  EXPECT_EQ(outcome(merge_patch_type, twice, field_validation::ignore), R"({"data":{"a":"2"}})");
  EXPECT_EQ(outcome(json_patch_type, R"([{"op":"test","path":"/a","odd":1}])"),
            R"([{"op":"test","path":"/a","odd":1}] | json patch unknown field "[0].odd")");
}

TEST(read_patch, has_the_words_of_each_type) {
  constexpr std::string_view map = "Go value of type map[string]interface {}";
  struct {
    std::string_view type, text;
    std::string looked_at, ignored;
  } cases[] = {
      {json_patch_type, "{", "400 error decoding patch: unexpected end of JSON input",
       "400 unexpected end of JSON input"},
      {json_patch_type, "{}",
       "400 error decoding patch: json: cannot unmarshal object into Go value of type []handlers.jsonPatchOp", "{}"},
      {json_patch_type, R"([{"op":1}])",
       "400 error decoding patch: json: cannot unmarshal number into Go struct field jsonPatchOp.op of type string",
       R"([{"op":1}])"},
      {json_patch_type, "null", "[]", "[]"},
      {merge_patch_type, "{", "400 error decoding patch: unexpected end of JSON input", "400 Invalid JSON Patch"},
      {merge_patch_type, "null", "400 Invalid JSON Patch", "400 Invalid JSON Patch"},
      {merge_patch_type, "5", "400 error decoding patch: json: cannot unmarshal number into " + std::string(map),
       "400 Invalid JSON Patch"},
      {strategic_patch_type, "{", "400 unexpected end of JSON input", "400 unexpected end of JSON input"},
      {strategic_patch_type, "[]", "400 json: cannot unmarshal array into " + std::string(map),
       "400 json: cannot unmarshal array into " + std::string(map)},
      {strategic_patch_type, "null", "{}", "{}"},
  };
  for (auto& c : cases) {
    EXPECT_EQ(outcome(c.type, c.text), c.looked_at) << c.type << " " << c.text;
    EXPECT_EQ(outcome(c.type, c.text, field_validation::ignore), c.ignored) << c.type << " " << c.text;
  }
}

} // namespace
} // namespace troupe::policies::pipeline
