#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

TEST(custom_version, a_definition_gives_a_type_with_its_subresources_and_selectors) {
  const auto type = backups_with("{type: object, properties: {color: {type: string}, size: {type: integer}}}",
                                 "selectableFields: [{jsonPath: .spec.color}], subresources: {status: {}, scale: "
                                 "{specReplicasPath: .spec.size, statusReplicasPath: .status.size}}");
  EXPECT_EQ(type.resource.text(), "backups.example.com");
  EXPECT_TRUE(type.has_status());
  EXPECT_THAT(type.scale().wanted, ElementsAre("spec", "size"));
  EXPECT_TRUE(type.matches(backup("{color: red}"), *api::field_selector::parse("spec.color=red")));
  EXPECT_EQ(type.check(*api::field_selector::parse("spec.size=1")).error().message,
            "field label not supported: spec.size");
  EXPECT_THAT(lines_of(version_of(type).validate(backup("{size: -1}"), nullptr)),
              ElementsAre(".spec.size: Invalid value: -1: should be a non-negative integer"));
}

TEST(custom_version, an_empty_object_is_something) {
  const auto type = backups_with("{type: object}");
  EXPECT_TRUE(type.raises_generation(backup("{}"), backup("{selfSigned: {}}")));
  EXPECT_FALSE(type.raises_generation(backup("{a: 1, b: 2}"), backup("{b: 2, a: 1}")));
}

TEST(custom_version, a_deprecated_version_names_a_better_one) {
  const auto all = descriptors_of(
      backups_definition("[{name: v1beta1, served: true, deprecated: true}, {name: v1, served: true}, {name: v2}]"));
  EXPECT_EQ(version_of(all[0]).deprecation_warning(),
            "example.com/v1beta1 Backup is deprecated; use example.com/v1 Backup");
  EXPECT_EQ(version_of(all[1]).deprecation_warning(), "");
}

TEST(custom_version, all_versions_have_the_hash_of_the_storage_version) {
  const auto all =
      descriptors_of(backups_definition("[{name: v1beta1, served: true}, {name: v1, served: true, storage: true}]"));
  ASSERT_EQ(all.size(), 2U);
  for (const auto& type : all)
    EXPECT_EQ(type.storage_version_hash, "esz/fR44uNw=");
}

TEST(custom_version, no_definition_takes_the_place_of_a_built_in_type) {
  auto body = backups_definition("[{name: v1}]")->body();
  api::set_at(body, {"metadata", "name"}, "ingresses.networking.k8s.io");
  EXPECT_THAT(descriptors_of(api::object::make(body)), IsEmpty());
}

TEST(custom_version, the_selector_of_the_scale_is_a_string) {
  const auto type = backups_with("{type: object, x-kubernetes-preserve-unknown-fields: true}",
                                 "subresources: {scale: {specReplicasPath: .spec.size, "
                                 "statusReplicasPath: .status.size, labelSelectorPath: .spec.pods}}");
  const auto invalid = backup("{pods: 1}");
  EXPECT_THAT(lines_of(version_of(type).validate(invalid, nullptr)),
              ElementsAre(".spec.pods: Invalid value: 1: must be a string"));
  EXPECT_TRUE(version_of(type).validate(backup("{pods: app}"), nullptr).empty());
}

} // namespace
} // namespace troupe::policies::custom_resources
