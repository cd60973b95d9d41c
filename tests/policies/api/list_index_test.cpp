#include "policies/api/list_index.hpp"
#include <gtest/gtest.h>

namespace troupe::api {
namespace {

TEST(list_index, finds_the_first_item_with_a_key) {
  const auto list = json::parse(R"([{"name":"a","n":1},7,{"name":"a","n":2},{"name":"b"}])");
  const list_index index(list.if_array(), {"name"});
  EXPECT_EQ(index.find("a"), list.at(0).if_object());
  EXPECT_EQ(index.find("b"), list.at(3).if_object());
  EXPECT_EQ(index.find("c"), nullptr);
  EXPECT_EQ(list_index(nullptr, {"name"}).find(""), nullptr);
}

TEST(list_index, semantic_keys_agree_with_semantic_equality) {
  const auto values =
      json::parse(R"([null,{},[],{"a":{}},"",0,false,"0",[null],[[]],[null,null],[[1],2],[[1,2]],[1,[2]],
    {"a":1,"b":"x"},{"b":"x","a":1,"c":[]},{"a":{"b":1}},{"a":1},{"a":"1"},{"a":[1]},["a","b"],["a][b"]])");
  for (auto& a : values.as_array())
    for (auto& b : values.as_array())
      EXPECT_EQ(semantic_key(a) == semantic_key(b), semantically_equal(a, b))
          << json::serialize(a) << " and " << json::serialize(b);
}

} // namespace
} // namespace troupe::api
