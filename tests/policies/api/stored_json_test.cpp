#include "policies/api/document_text.hpp"
#include "policies/api/resource.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/text/encoding.hpp"
#include "tests/support/message_or_empty.hpp"
#include "tests/support/random_json.hpp"
#include <bit>
#include <cmath>
#include <gtest/gtest.h>
#include <random>

namespace troupe::api {
namespace {

json::object nested_document(std::size_t depth) {
  return parse_stored("{\"a\":" + std::string(depth - 1, '[') + std::string(depth - 1, ']') + "}").as_object();
}

TEST(stored_json, every_finite_number_reads_back_exactly) {
  std::vector<double> numbers{0.3, 5e-324, 1.7976931348623157e308, -1.7976931348623157e308};
  for (std::mt19937_64 random(1); numbers.size() < 2000;)
    if (const auto number = std::bit_cast<double>(random()); std::isfinite(number)) numbers.push_back(number);
  for (const auto number : numbers) {
    // The parser has a separate path for numbers near the end of the text.
    const json::object document{{"first", number}, {"padding", std::string(50, ' ')}, {"last", number}};
    ASSERT_EQ(parse_stored(stored_text(document)), document);
  }
}

TEST(stored_json, accepts_and_rejects_the_same_texts_as_boost_json) {
  random_json::for_seeds(2000, [](random_json::chance& random) {
    const auto value = random_json::random_value(random, 0);
    std::string input;
    append_json(input, value);
    ASSERT_EQ(input, json::serialize(value));
    ASSERT_TRUE(identical(parse_stored(input), value)) << input;
    constexpr std::string_view inserted = "\"\\{}[],: \n-0u";
    const auto at = random_json::below(random, input.size());
    EXPECT_EQ(parse_stored(input.substr(0, at)).is_null(), parse_or_null(input.substr(0, at)).is_null()) << input;
    input[at] = inserted[random_json::below(random, inserted.size())];
    if (!text::is_utf8(input)) return;
    EXPECT_EQ(parse_stored(input).kind(), parse_or_null(input).kind()) << input;
  });
}

TEST(stored_json, limits_the_depth) {
  EXPECT_TRUE(parse_stored(std::string(512, '[') + std::string(512, ']')).is_array());
  EXPECT_TRUE(parse_stored(std::string(513, '[') + std::string(513, ']')).is_null());
}

TEST(stored_json, each_invalid_byte_becomes_a_replacement_character) {
  json::object document{{"k\xff", json::array{"\u65e5\xe6\x97\"", "\xed\xa0\x80"}}};
  const json::object expected{{"k\ufffd", json::array{"\u65e5\ufffd\ufffd\"", "\ufffd\ufffd\ufffd"}}};
  EXPECT_EQ(stored_text(document), json::serialize(expected));
  EXPECT_EQ(parse_stored(json::serialize(document)), expected);
  replace_invalid_utf8(document);
  EXPECT_EQ(document, expected);
}

TEST(stored_json, numbers_that_json_lacks_are_rejected_when_written_and_repaired_when_read) {
  EXPECT_NE(message_or_empty(check_storable({{"a", json::array{1, std::nan("")}}}, nullptr)), "");
  const json::object expected{{"\"NaN", nullptr}, {"b", -1.7976931348623157e308}};
  EXPECT_EQ(parse_stored(R"({"\"NaN":NaN,"b":-Infinity})"), expected);
  EXPECT_TRUE(parse_stored("{\"a\":\"\xff").is_null());
}

TEST(stored_json, only_an_object_that_was_too_deep_can_stay_so) {
  const auto deep = nested_document(129);
  EXPECT_EQ(message_or_empty(check_storable(nested_document(128), nullptr)), "");
  EXPECT_NO_THROW(json::parse(stored_text(nested_document(128)), {}, {.max_depth = 128}));
  EXPECT_EQ(message_or_empty(check_storable(deep, nullptr)), "it has 129 levels of nesting, and the limit is 128");
  EXPECT_EQ(message_or_empty(check_storable(deep, &deep)), "");
  EXPECT_NE(message_or_empty(check_storable(nested_document(130), &deep)), "");
}

TEST(stored_json, a_repaired_name_leads_to_its_key_and_to_no_other) {
  const group_resource type{"", "roles"};
  const std::string key = "/registry/roles/n/a\xe6\x97z", name = "a\ufffd~E6\ufffd~97z";
  EXPECT_EQ(string_at(parse_stored("{\"metadata\":{\"name\":\"a\xe6\x97z\"}}"), {"metadata", "name"}), name);
  EXPECT_EQ(parse_storage_key(type, key).name, name);
  EXPECT_EQ(storage_key(type, {"n", name}), key);
  for (const std::string other : {"\ufffd~2F", "\ufffd~C3\ufffd~A9", "\ufffd~e6", "\ufffd~", "\ufffd"})
    EXPECT_EQ(storage_key(type, {"n", other}), "/registry/roles/n/" + other);
}

} // namespace
} // namespace troupe::api
