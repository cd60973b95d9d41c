#include "policies/api/schema/protobuf.hpp"
#include "tests/policies/api/schema/captures.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::schema {
namespace {

using namespace testing;

TEST(protobuf_encode, gives_the_bytes_that_go_gives) {
  for (auto& c : captures()) {
    SCOPED_TRACE(c.name);
    auto got = decode_any(body_format::json, c.json, field_validation::strict);
    ASSERT_TRUE(got) << got.error().message;
    auto bytes = encode_protobuf(got->body, *got->type);
    if (c.bytes.find("\x03Pod") == std::string::npos) {
      EXPECT_EQ(bytes, c.bytes);
      continue;
    }
    // The status of pods has got one more number since.
    auto again = decode_any(body_format::protobuf, bytes, field_validation::strict);
    ASSERT_TRUE(again) << again.error().message;
    EXPECT_EQ(json::serialize(again->body) + "\n", c.json);
  }
}

TEST(protobuf_encode, loses_nothing_of_a_full_pod) {
  auto pod = json::parse(full_pod).get_object();
  auto* type = registry::builtin().type(api::group_version_kind{"", "v1", "Pod"});
  auto got = decode_message(encode_message(pod, *type), *type);
  ASSERT_TRUE(got) << got.error();
  pod.erase("kind");
  pod.erase("apiVersion");
  EXPECT_EQ(json::value(*got), json::value(pod));
}

TEST(protobuf_encode, loses_nothing_of_free_form_data) {
  auto body =
      json::parse(R"({"metadata":{"name":"r","managedFields":[{"manager":"m","operation":"Update",)"
                  R"("time":"2026-11-22T16:02:28Z","fieldsType":"FieldsV1","fieldsV1":{"f:data":{".":{},"f:a":{}}}}]},)"
                  R"("data":{"spec":[1,"x",null]},"revision":3})")
          .get_object();
  auto* type = registry::builtin().type(api::group_version_kind{"apps", "v1", "ControllerRevision"});
  auto got = decode_message(encode_message(body, *type), *type);
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(json::serialize(*got), json::serialize(body));
}

json::value random_field(const value_info& of, std::mt19937& random, int depth);

json::object random_message(const type_info& type, std::mt19937& random, int depth) {
  json::object out;
  for (const auto& field : type.fields)
    if (field.number != 0 && static_cast<int>(random() % 9) >= depth)
      out[field.name] = random_field(field.value, random, depth + 1);
  return out;
}

json::value random_field(const value_info& of, std::mt19937& random, int depth) {
  const auto number = static_cast<std::int32_t>(random()) >> (random() % 32);
  switch (of.kind) {
  case value_kind::boolean: return number % 2 == 0;
  case value_kind::string: return json::string(random() % 200, 'x');
  case value_kind::int32: return number;
  case value_kind::int64: return std::int64_t{number} * 1'000'000;
  case value_kind::number: return number + 0.5;
  case value_kind::bytes: return "AP8=";
  case value_kind::time: return "2026-11-22T16:02:28Z";
  case value_kind::micro_time: return "2026-11-22T16:02:28.123456Z";
  case value_kind::duration: return "1m30s";
  case value_kind::quantity: return "500m";
  case value_kind::int_or_string: return number % 2 == 0 ? json::value(number) : json::value("http");
  case value_kind::array: return json::array(1, random_field(*of.element, random, depth + 1));
  case value_kind::map: return json::object{{"key", random_field(*of.element, random, depth + 1)}};
  case value_kind::any: return json::object{{"f:a", json::object{}}};
  case value_kind::object: break;
  }
  if (!of.type->choice) return random_message(*of.type, random, depth);
  return random_field(of.type->fields[random() % of.type->fields.size()].value, random, depth);
}

TEST(protobuf_encode, gives_the_same_object_as_json_for_every_resource) {
  std::mt19937 random(1);
  for (const auto& resource : registry::builtin().all())
    for (int round = 0; round < 10; ++round) {
      const auto expected = conform(random_message(*resource.type, random, 0), *resource.type).value().body;
      const auto actual = decode_message(encode_message(expected, *resource.type), *resource.type);
      ASSERT_TRUE(actual) << resource.gvk.kind << ": " << actual.error();
      ASSERT_EQ(json::serialize(*actual), json::serialize(expected)) << resource.gvk.kind;
    }
}

TEST(protobuf_encode, leaves_out_what_has_another_shape) {
  auto* type = registry::builtin().type(api::group_version_kind{"", "v1", "ConfigMap"});
  auto body = json::parse(R"({"metadata":[],"data":"text","unknown":1,"immutable":true})").get_object();
  auto got = decode_message(encode_message(body, *type), *type);
  ASSERT_TRUE(got) << got.error();
  EXPECT_EQ(json::serialize(*got), R"({"metadata":{},"immutable":true})");
}

} // namespace
} // namespace troupe::policies::schema
