#include "policies/apiserver/custom_resources/structural.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

constexpr std::string_view pruned_schema = R"(
properties:
  spec:
    default: {}
    properties:
      size: {default: 1}
      note: {}
      maybe: {nullable: true, default: x}
      free: {x-kubernetes-preserve-unknown-fields: true, properties: {strict: {properties: {a: {}}}}}
      ports: {items: {properties: {protocol: {default: TCP}}}}
      inner: {x-kubernetes-embedded-resource: true, properties: {spec: {}}}
)";

TEST(pruning, takes_out_unknown_fields_and_names_them) {
  const test_schema s(pruned_schema);
  auto done = prune(yaml_object("{kind: K, metadata: {name: a, odd: 1}, other: 1, spec: {note: null, maybe: null, "
                                "free: {any: {thing: 1}, strict: {a: 1, b: 2}}, ports: [{}, {x: 1}], "
                                "inner: {kind: L, metadata: {name: b, odd: 1}, status: 1}}}"),
                    s.root);
  ASSERT_TRUE(done);
  EXPECT_EQ(done->body, yaml_object("{kind: K, metadata: {name: a}, spec: {maybe: null, free: {any: {thing: 1}, "
                                    "strict: {a: 1}}, ports: [{}, {}], inner: {kind: L, metadata: {name: b}}}}"));
  EXPECT_THAT(done->strict_errors,
              ElementsAre(R"(unknown field "metadata.odd")", R"(unknown field "other")",
                          R"(unknown field "spec.free.strict.b")", R"(unknown field "spec.inner.metadata.odd")",
                          R"(unknown field "spec.inner.status")", R"(unknown field "spec.ports[1].x")"));
}

TEST(pruning, refuses_metadata_of_the_wrong_shape) {
  const test_schema s(pruned_schema);
  EXPECT_THAT(prune(yaml_object("{metadata: {labels: {a: 1}}}"), s.root).error().message(),
              HasSubstr("cannot unmarshal number"));
}

TEST(pruning, defaults_of_list_items_stop_at_their_limit) {
  const test_schema s("{type: object, properties: {list: {type: array, items: {type: object, properties: "
                      "{text: {type: string, default: " +
                      std::string(100'000, 'x') + "}}}}}}");
  json::object few{{"list", json::array(30, json::object())}}, many{{"list", json::array(50'000, json::object())}};
  EXPECT_TRUE(set_defaults(few, s.root));
  EXPECT_FALSE(set_defaults(many, s.root));
  EXPECT_LT(json::serialize(many).size(), 2 * defaults_bytes_max);
}

TEST(pruning, defaults_fill_what_is_missing_or_may_not_be_null) {
  const test_schema s(pruned_schema);
  for (auto [sent, stored] : {std::pair("{}", "{spec: {size: 1, maybe: x}}"),
                              {"{spec: {size: null, maybe: null, ports: [{}]}}",
                               "{spec: {size: 1, maybe: null, ports: [{protocol: TCP}]}}"}}) {
    auto body = yaml_object(sent);
    EXPECT_FALSE(is_settled(body, s.root));
    EXPECT_TRUE(set_defaults(body, s.root));
    EXPECT_EQ(body, yaml_object(stored));
    EXPECT_TRUE(is_settled(body, s.root));
    body["gone"] = 1;
    EXPECT_FALSE(is_settled(body, s.root));
  }
}

} // namespace
} // namespace troupe::policies::custom_resources
