#include "policies/apiserver/custom_resources/structural.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

TEST(structural, items_are_the_same_by_their_keys_or_by_all_that_they_have_in_any_order) {
  const test_schema s("{properties: {ports: {x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [port]}, "
                      "sets: {x-kubernetes-list-type: set}}}");
  auto &ports = *s.root.property("ports"), &sets = *s.root.property("sets");
  EXPECT_EQ(ports.identity_of(yaml("{port: 1, name: a}")), ports.identity_of(yaml("{port: 1, name: b}")));
  EXPECT_NE(ports.identity_of(yaml("{port: 1}")), ports.identity_of(yaml("{port: '1'}")));
  EXPECT_EQ(sets.identity_of(yaml("{a: 1, b: [2]}")), sets.identity_of(yaml("{b: [2], a: 1}")));
  EXPECT_NE(sets.identity_of(yaml("{a: 1}")), sets.identity_of(yaml("{a: 2}")));
}

TEST(structural, paths_lead_through_fields_and_maps) {
  const test_schema s("{properties: {spec: {additionalProperties: {type: integer}}}}");
  auto path = parse_member_path(R"(.spec['a.b\'c'])", &s.root);
  ASSERT_TRUE(path);
  EXPECT_THAT(path->names, ElementsAre("spec", "a.b'c"));
  EXPECT_EQ(path->found->type, json_type::integer);
  EXPECT_EQ(parse_member_path(".other", &s.root).error().message(), "does not refer to a valid field");
  for (auto broken : {"spec", ".", ".a..b", ".a[0]", ".a['b"})
    EXPECT_FALSE(parse_member_path(broken)) << broken;
}

} // namespace
} // namespace troupe::policies::custom_resources
