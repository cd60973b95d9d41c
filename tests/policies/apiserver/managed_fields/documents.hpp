#pragma once
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/managed_fields/field_set.hpp"
#include "policies/apiserver/managed_fields/shape.hpp"
#include <gtest/gtest.h>
#include <random>

/// Documents and sets for the tests of this folder.
namespace troupe::policies::managed_fields {

inline json::object object(std::string_view text) { return json::parse(text).as_object(); }

inline const schema::descriptor& type_of(std::string_view group, std::string_view version, std::string_view plural) {
  return *schema::registry::builtin().find(group, version, plural);
}

inline shape shape_of(std::string_view group, std::string_view version, std::string_view plural) {
  return shape::of(*type_of(group, version, plural).type);
}

inline field_set set_of(std::string_view text) {
  auto out = from_text(text);
  EXPECT_TRUE(out) << text;
  return out.value_or(field_set{});
}

/// A set of up to `count` short paths.
inline field_set some_set(std::mt19937& random, int count) {
  constexpr std::string_view elements[] = {"f:a", "f:b",  "f:c",      R"(k:{"name":"a"})", R"(k:{"name":"b","port":8})",
                                           "v:1", "v:10", R"(v:"x")", R"(v:"x\"y")",       "i:2"};
  field_set out;
  for (int i = 0; i < count; ++i) {
    std::vector<std::string_view> path(1 + random() % 3);
    for (auto& step : path)
      step = elements[random() % std::size(elements)];
    insert(out, path);
  }
  return out;
}

} // namespace troupe::policies::managed_fields
