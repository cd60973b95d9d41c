#include "policies/api/document_text.hpp"
#include "policies/text/encoding.hpp"
#include "tests/support/random_json.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::api {
namespace {

constexpr std::string_view folded =
    R"({"metadata":{"name":"a","managedFields":[{"manager":"m","fieldsV1":"{\"f:data\":{}}"}]},"data":{"fieldsV1":"{x}"}})";
constexpr std::string_view unfolded =
    R"({"metadata":{"name":"a","managedFields":[{"manager":"m","fieldsV1":{"f:data":{}}}]},"data":{"fieldsV1":"{x}"}})";

json::object parse(std::string_view text) { return json::parse(text).as_object(); }

TEST(document_text, shows_managed_fields_as_objects) {
  EXPECT_EQ(document_text(parse(folded)), unfolded);
  EXPECT_EQ(document_text(parse(unfolded)), unfolded);
  for (std::string_view odd :
       {R"({"metadata":5})", R"({"metadata":{"managedFields":{}}})", R"({"metadata":{"managedFields":[1,{}]}})",
        R"({"metadata":{"managedFields":[{"fieldsV1":"text"}]}})", "{}"})
    EXPECT_EQ(document_text(parse(odd)), odd);
}

TEST(document_text, appends_list_items_and_partial_metadata) {
  std::string out = "[";
  append_document(out, parse(R"({"kind":"A","spec":{"kind":"B"},"apiVersion":"v1"})"), false);
  append_partial_metadata(out, parse(folded).at("metadata").as_object(), "v1");
  EXPECT_EQ(out, R"([{"spec":{"kind":"B"}}{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/v1","metadata":)"
                 R"({"name":"a","managedFields":[{"manager":"m","fieldsV1":{"f:data":{}}}]}})");
}

TEST(document_text, escapes_and_repairs_bytes_at_any_position) {
  const std::string_view pieces[] = {"\"", "\\",   "\n", "\x1f", " ",        "\x7f",
                                     "é",  "日本", "😀", "\xff", "\xe6\x97", "\x80"};
  std::mt19937 random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string value(random() % (round % 20 == 0 ? 3000 : 70), 'a'), out;
    for (auto count = random() % 4; count > 0; --count)
      value.insert(random() % (value.size() + 1), pieces[random() % std::size(pieces)]);
    append_json(out, json::value(value));
    ASSERT_EQ(out, json::serialize(json::value(text::valid_utf8(value))));
  }
}

TEST(document_text, unfolds_for_who_looks_into_them) {
  auto document = parse(folded);
  unfold_managed_fields(document);
  EXPECT_EQ(json::serialize(document), unfolded);
}

TEST(document_text, equals_the_text_of_boost_json) {
  random_json::for_seeds(2'000, [](random_json::chance& c) {
    const json::object document{{"value", random_json::random_value(c, 0)}, {"large", UINT64_MAX}};
    EXPECT_EQ(document_text(document), json::serialize(document));
  });
  std::string ascii;
  for (int byte = 0; byte < 128; ++byte)
    ascii += static_cast<char>(byte);
  const json::object document{{ascii, ascii}};
  EXPECT_EQ(document_text(document), json::serialize(document));
}

TEST(document_text, the_stored_text_is_folded_and_has_no_resource_version) {
  EXPECT_EQ(stored_text(parse(folded)), folded);
  EXPECT_EQ(stored_text(parse(R"({"metadata":{"resourceVersion":"7","name":"a"},"resourceVersion":"x"})")),
            R"({"metadata":{"name":"a"},"resourceVersion":"x"})");
}

} // namespace
} // namespace troupe::api
