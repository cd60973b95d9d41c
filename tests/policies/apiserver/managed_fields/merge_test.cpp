#include "documents.hpp"
#include "policies/apiserver/managed_fields/merge.hpp"

namespace troupe::policies::managed_fields {
namespace {

/// The order of the names in a list by keys after a merge.
std::string order_after(std::string_view live, std::string_view config) {
  auto document = [](std::string_view names) {
    json::array items;
    for (char c : names)
      items.push_back(json::object{{"name", std::string(1, c)}});
    return json::value{{"spec", {{"containers", std::move(items)}}}};
  };
  auto out = merged(document(live), document(config), shape_of("", "v1", "pods"));
  std::string names;
  for (auto& item : out.at("spec").at("containers").as_array())
    names += api::string_at(item, {"name"});
  return names;
}

TEST(merge, orders_lists_as_the_configuration) {
  EXPECT_EQ(order_after("ab", "ab"), "ab");
  EXPECT_EQ(order_after("abc", "ca"), "bca");
  EXPECT_EQ(order_after("ab", "xa"), "xab");
  EXPECT_EQ(order_after("ba", "xa"), "bxa");
  EXPECT_EQ(order_after("abcd", "bac"), "bdac");
  EXPECT_EQ(order_after("", "ab") + order_after("ab", ""), "abab");
}

TEST(merge, replaces_what_has_one_owner) {
  auto type = shape_of("", "v1", "services");
  auto out = merged(
      object(R"({"metadata":{"labels":{"a":"1","b":"2"}},"spec":{"selector":{"a":"1","b":"2"},"type":"NodePort"}})"),
      object(R"({"metadata":{"labels":{"b":"3"}},"spec":{"selector":{"b":"3"}}})"), type);
  EXPECT_EQ(out,
            object(R"({"metadata":{"labels":{"a":"1","b":"3"}},"spec":{"selector":{"b":"3"},"type":"NodePort"}})"));
}

TEST(merge, removes_fields_and_items) {
  auto type = shape_of("", "v1", "pods");
  auto pod =
      object(R"({"metadata":{"labels":{"a":"1"}},"spec":{"containers":[{"name":"x","image":"i"},{"name":"y"}]}})");
  auto gone = set_of(
      R"({"f:metadata":{"f:labels":{"f:a":{}}},"f:spec":{"f:containers":{"k:{\"name\":\"x\"}":{"f:image":{}},"k:{\"name\":\"y\"}":{}}}})");
  EXPECT_EQ(removed(pod, gone, type), object(R"({"metadata":{"labels":null},"spec":{"containers":[{"name":"x"}]}})"));
}

} // namespace
} // namespace troupe::policies::managed_fields
