#include "documents.hpp"
#include "policies/apiserver/managed_fields/rules.hpp"

namespace troupe::policies::managed_fields {
namespace {

std::string settable(std::string_view group, std::string_view plural, std::string_view subresource,
                     std::string_view text) {
  auto all = set_of(text);
  keep_settable(all, type_of(group, "v1", plural), subresource);
  return to_text(all);
}

TEST(rules, leave_each_way_of_writing_its_part) {
  constexpr std::string_view all =
      R"({"f:metadata":{"f:labels":{"f:a":{}}},"f:spec":{"f:ephemeralContainers":{"k:{\"name\":\"d\"}":{}},"f:nodeName":{}},"f:status":{"f:phase":{}}})";
  EXPECT_EQ(
      settable("", "pods", "", all),
      R"({"f:metadata":{"f:labels":{"f:a":{}}},"f:spec":{"f:ephemeralContainers":{"k:{\"name\":\"d\"}":{}},"f:nodeName":{}}})");
  EXPECT_EQ(settable("", "pods", "status", all), R"({"f:metadata":{"f:labels":{"f:a":{}}},"f:status":{"f:phase":{}}})");
  EXPECT_EQ(settable("apps", "deployments", "status", all), R"({"f:status":{"f:phase":{}}})");
  EXPECT_EQ(settable("", "pods", "ephemeralcontainers", all),
            R"({"f:spec":{"f:ephemeralContainers":{"k:{\"name\":\"d\"}":{}}}})");
  EXPECT_EQ(
      settable("", "pods", "resize",
               R"({"f:spec":{"f:containers":{"k:{\"name\":\"c\"}":{"f:image":{},"f:resources":{"f:limits":{}}}}}})"),
      R"({"f:spec":{"f:containers":{"k:{\"name\":\"c\"}":{"f:resources":{"f:limits":{}}}}}})");
  EXPECT_EQ(settable("", "configmaps", "", R"({"f:data":{"f:status":{}}})"), R"({"f:data":{"f:status":{}}})");
}

TEST(rules, leave_names_and_counters_without_owner) {
  auto all =
      set_of(R"({"f:apiVersion":{},"f:kind":{},"f:metadata":{".":{},"f:finalizers":{},"f:name":{},"f:uid":{}}})");
  drop_ownerless(all);
  EXPECT_EQ(to_text(all), R"({"f:metadata":{"f:finalizers":{}}})");
  auto nothing = set_of(R"({"f:metadata":{".":{},"f:name":{}}})");
  drop_ownerless(nothing);
  EXPECT_TRUE(nothing.empty());
}

} // namespace
} // namespace troupe::policies::managed_fields
