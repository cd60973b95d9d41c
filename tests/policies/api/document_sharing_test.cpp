#include "policies/api/document_memory.hpp"
#include "policies/api/object.hpp"
#include "policies/api/object_pool.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::api {
namespace {

/// A document that borrows from a model.
struct borrower {
  borrower(std::string_view text, std::string_view model_text) : model(object::parse(model_text)) {
    json::monotonic_resource scratch;
    auto draft = json::parse(text, &scratch);
    needs = borrow_values(draft.as_object(), &model->body());
    auto memory = std::make_unique<document_memory>(needs.own, model);
    const document_memory::filling here(*memory);
    made = std::make_shared<object>(copy_own_values(draft.as_object(), model->body()), 0, std::move(memory));
  }

  object_ptr model, made;
  footprint needs;
};

TEST(document_sharing, borrows_equal_values_and_keys_at_any_depth) {
  if (!can_share_documents) GTEST_SKIP() << "this version of Boost is untested";
  const borrower b(R"({"spec":{"list":[{"name":"b","ports":[80,443]}]}})",
                   R"({"spec":{"list":[{"name":"a","ports":[80,443]}]}})");
  const auto item = [](const object_ptr& of) -> auto& { return of->spec().at("list").at(0).as_object(); };
  EXPECT_EQ(item(b.made).at("name"), "b");
  EXPECT_EQ(item(b.model).at("name"), "a");
  EXPECT_EQ(item(b.made).at("ports").as_array().data(), item(b.model).at("ports").as_array().data());
  EXPECT_EQ(static_cast<const void*>(item(b.made).begin()->key_c_str()), item(b.model).begin()->key_c_str());
  EXPECT_LT(b.needs.own, b.needs.whole);
}

TEST(document_sharing, does_not_borrow_values_that_only_compare_equal) {
  if (!can_share_documents) GTEST_SKIP() << "this version of Boost is untested";
  for (const auto& [text, model] : {std::pair{R"({"v":{"a":1,"b":2}})", R"({"v":{"b":2,"a":1}})"},
                                    {R"({"v":[-0E0]})", R"({"v":[0E0]})"},
                                    {R"({"v":[1]})", R"({"v":[1E0]})"},
                                    {R"({"v":{}})", R"({"v":[]})"}})
    EXPECT_EQ(*borrower(text, model).made->encoded(), json::serialize(json::parse(text)));
}

TEST(document_sharing, finds_the_members_of_objects_of_any_size) {
  if (!can_share_documents) GTEST_SKIP() << "this version of Boost is untested";
  json::object model;
  for (int size = 1; size < 40; ++size) {
    model["key" + std::to_string(size)] = size;
    auto changed = model;
    changed["key1"] = "other";
    const borrower b(json::serialize(changed), json::serialize(model));
    for (const auto& [key, value] : changed)
      EXPECT_EQ(b.made->body().at(key), value);
    EXPECT_FALSE(b.made->body().contains("absent"));
  }
}

/// Has many repeated values, and many that differ only in the order of members or the type of a number.
json::value repetitive_value(std::mt19937& random, int depth) {
  static const auto leaves = json::parse(R"([1,1.0,0.0,-0.0,null,true,"","a",[],{},"a string that is not inline"])");
  if (depth == 0 || random() % 5 == 0) return leaves.at(random() % leaves.get_array().size());
  const auto count = random() % 30 == 0 ? 40 : 1 + random() % 3;
  json::value out = random() % 3 == 0 ? json::value(json::array()) : json::value(json::object());
  for (std::size_t i = 0; i < count; ++i) {
    auto child = repetitive_value(random, depth - 1);
    if (out.is_array())
      out.get_array().push_back(std::move(child));
    else
      out.get_object()[std::to_string(random() % count)] = std::move(child);
  }
  return out;
}

json::object definition_with(const json::array& schemas) {
  return {{"kind", "CustomResourceDefinition"}, {"metadata", {{"name", "a"}}}, {"spec", {{"versions", schemas}}}};
}

TEST(document_sharing, a_deduplicated_definition_equals_a_plain_one) {
  object_pool pool;
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    json::array schemas;
    for (int i = 0; i < 20; ++i)
      schemas.push_back(repetitive_value(random, 5));
    const auto text = json::serialize(definition_with(schemas));
    const auto parsed = pool.parse(text, 1);
    ASSERT_EQ(json::serialize(parsed->body()), json::serialize(object::parse(text, 1)->body())) << seed;
  }
}

TEST(document_sharing, a_definition_stores_repeated_schemas_once) {
  if (!can_share_documents) GTEST_SKIP() << "this version of Boost is untested";
  const auto body = definition_with(json::array(100, json::object{{"description", std::string(10'000, 'x')}}));
  auto parsed = object_pool().parse(json::serialize(body), 1);
  EXPECT_LT(parsed->memory_bytes(), 20'000U);
  auto copy = parsed->spec();
  parsed = nullptr;
  copy.at("versions").at(0).at("description") = "changed";
  EXPECT_EQ(copy.at("versions").at(99), body.at("spec").at("versions").at(99));
}

} // namespace
} // namespace troupe::api
