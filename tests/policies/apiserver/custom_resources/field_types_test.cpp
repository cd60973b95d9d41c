#include "policies/apiserver/managed_fields/configuration.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

TEST(field_types, two_managers_share_maps_and_keyed_lists_and_fight_over_atomic_ones) {
  const auto type =
      backups_with("{type: object, properties: {whole: {type: array, items: {type: string}}, groups: {type: object, "
                   "additionalProperties: "
                   "{type: array, x-kubernetes-list-type: set, items: {type: string}}}, ports: {type: array, "
                   "x-kubernetes-list-type: map, "
                   "x-kubernetes-list-map-keys: [port], items: {type: object, properties: {port: {type: integer}}}}}}");
  auto apply = [&](std::string manager, const json::object* live, std::string_view spec) {
    return managed_fields::apply_configuration({std::move(manager), "", {}}, type, live, backup(spec), false);
  };
  const auto first = apply("a", nullptr, "{whole: [a], groups: {g: [a]}, ports: [{port: 1}]}").value();
  auto second = apply("b", &first, "{groups: {g: [b]}, ports: [{port: 2}]}");
  ASSERT_TRUE(second) << second.error().message;
  EXPECT_EQ(second->at("spec"), yaml("{whole: [a], groups: {g: [a, b]}, ports: [{port: 1}, {port: 2}]}"));
  EXPECT_EQ(apply("b", &first, "{whole: [b]}").error().code, 409);
  EXPECT_THAT(apply("b", &first, "{odd: 1}").error().message, HasSubstr(".spec.odd: field not declared in schema"));
}

} // namespace
} // namespace troupe::policies::custom_resources
