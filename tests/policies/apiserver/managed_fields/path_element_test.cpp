#include "policies/apiserver/managed_fields/path_element.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::policies::managed_fields {
namespace {

TEST(path_element, has_the_order_of_kubernetes) {
  const std::vector<std::string> sorted{"f:a",
                                        "f:b",
                                        R"(k:{"containerPort":80,"protocol":"TCP"})",
                                        R"(k:{"containerPort":80,"protocol":"UDP"})",
                                        R"(k:{"containerPort":8080})",
                                        R"(k:{"name":"a"})",
                                        R"(k:{"name":"a!"})",
                                        R"(k:{"name":"ab"})",
                                        "v:8",
                                        "v:80",
                                        "v:9000",
                                        R"(v:"8")",
                                        "v:false",
                                        "v:true",
                                        "i:0"};
  for (std::size_t i = 0; i < sorted.size(); ++i)
    for (std::size_t j = 0; j < sorted.size(); ++j)
      EXPECT_EQ(compare_elements(sorted[i], sorted[j]) < 0, i < j) << sorted[i] << " and " << sorted[j];
}

TEST(path_element, is_made_from_values) {
  EXPECT_EQ(member_element("spec"), "f:spec");
  EXPECT_EQ(value_element("a\"b"), R"(v:"a\"b")");
  EXPECT_EQ(value_element(1.0), "v:1");
  const json::value name("x"), port(80);
  EXPECT_EQ(key_element({{"port", &port}, {"name", &name}}), R"(k:{"name":"x","port":80})");
}

TEST(path_element, is_made_canonical) {
  EXPECT_EQ(normal_element(R"(k:{ "b": 1.0, "a": "\u0078" })"), R"(k:{"a":"x","b":1})");
  EXPECT_EQ(normal_element("v: 5"), "v:5");
  for (auto* wrong : {"", "f", "spec", "k:5", "k:{", "v:", "i:x", "x:y"})
    EXPECT_EQ(normal_element(wrong), "") << wrong;
}

TEST(path_element, a_single_key_is_written_like_several) {
  for (const auto& value : json::array{"", "web", "a\"b", "a\\", "\n", "\u00e9", 80, true}) {
    const auto element = key_element("name", value);
    EXPECT_EQ(element, "k:" + json::serialize(json::object{{"name", value}}));
    EXPECT_EQ(normal_element(element), element);
  }
  EXPECT_EQ(normal_element(R"(k:{"b":"1","a":"2"})"), R"(k:{"a":"2","b":"1"})");
}

TEST(path_element, is_shown) {
  EXPECT_EQ(shown_element("f:spec"), ".spec");
  EXPECT_EQ(shown_element(R"(k:{"containerPort":80,"protocol":"TCP"})"), R"([containerPort=80,protocol="TCP"])");
  EXPECT_EQ(shown_element(R"(v:"x")") + shown_element("i:3"), R"([="x"][3])");
}

} // namespace
} // namespace troupe::policies::managed_fields
