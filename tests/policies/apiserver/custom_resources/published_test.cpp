#include "policies/apiserver/custom_resources/published.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

TEST(published, version_2_gets_only_what_its_clients_understand) {
  const auto type = backups_with("{type: object, required: [a, b], properties: {a: {type: string, nullable: true}, "
                                 "b: {type: integer, default: 1, not: {enum: [2]}}}}");
  json::object v2, v3;
  type.custom->publish(schema::openapi_version::v2, v2);
  type.custom->publish(schema::openapi_version::v3, v3);
  EXPECT_EQ(*api::find(v2, {"com.example.v1.Backup", "properties", "spec"}),
            yaml("{type: object, required: [b], properties: {a: {}, b: {type: integer}}}"));
  EXPECT_TRUE(api::bool_at(v3, {"com.example.v1.Backup", "properties", "spec", "properties", "a", "nullable"}));
  EXPECT_TRUE(api::find(v3, {"com.example.v1.Backup", "properties", "metadata", "allOf"}));
  EXPECT_EQ(api::string_at(v2, {type.custom->list_name(), "properties", "items", "items", "$ref"}),
            "#/definitions/com.example.v1.Backup");
}

} // namespace
} // namespace troupe::policies::custom_resources
