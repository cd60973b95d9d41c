#include "policies/api/document_memory.hpp"
#include "policies/api/document_sharing.hpp"
#include "policies/api/object.hpp"
#include <gtest/gtest.h>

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

} // namespace
} // namespace troupe::api
