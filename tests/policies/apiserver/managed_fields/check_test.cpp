#include "documents.hpp"
#include "policies/apiserver/managed_fields/shape.hpp"

namespace troupe::policies::managed_fields {
namespace {

TEST(check, names_what_does_not_fit) {
  auto of = [](std::string_view spec) {
    return complaints_about(json::object{{"spec", json::parse(spec)}}, shape_of("", "v1", "pods"));
  };
  EXPECT_EQ(of(R"({"containers":[{"name":"c","ports":[{"containerPort":80}]}],"nodeSelector":{"a":"b"}})"), "");
  EXPECT_EQ(of(R"({"wrong":1,"also":2})"), ".spec.wrong: field not declared in schema");
  EXPECT_EQ(of(R"({"priority":"x","hostNetwork":1})"),
            "errors:\n  .spec.priority: expected numeric (int or float), got string\n"
            "  .spec.hostNetwork: expected boolean, got &{1}");
  EXPECT_EQ(of(R"({"nodeName":5})"), ".spec.nodeName: expected string, got &value.valueUnstructured{Value:5}");
  EXPECT_EQ(of(R"({"containers":{"a":1}})"), ".spec.containers: expected list, got &{map[a:1]}");
  EXPECT_EQ(of(R"({"containers":[{"name":"c"},{"name":"c"}]})"),
            R"(.spec.containers: duplicate entries for key [name="c"])");
  EXPECT_EQ(of(R"({"containers":[5]})"),
            ".spec.containers: element 0: associative list with keys may not have non-map elements");
  EXPECT_EQ(of(R"({"tolerations":[{"key":"a"},{"key":5}]})"),
            ".spec.tolerations[1].key: expected string, got &value.valueUnstructured{Value:5}");
}

TEST(check, leaves_numbers_that_may_be_texts_to_decoding) {
  EXPECT_EQ(complaints_about(json::parse(R"({"spec":{"minAvailable":{"a":"b"}}})"),
                             shape_of("policy", "v1", "poddisruptionbudgets")),
            "");
}

} // namespace
} // namespace troupe::policies::managed_fields
