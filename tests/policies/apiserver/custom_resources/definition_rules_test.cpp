#include "policies/apiserver/custom_resources/definition_rules.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

json::object good_definition() {
  return backups_definition("[{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]")
      ->body();
}

/// With one value replaced; the path has slashes.
std::vector<std::string> faults_with(std::string_view pointer, std::string_view value) {
  json::value body = good_definition();
  const auto slash = pointer.rfind('/');
  body.at_pointer(pointer.substr(0, slash)).as_object()[pointer.substr(slash + 1)] = yaml(value);
  api::field_errors errors;
  validation::report out(errors);
  check_definition(out, body.as_object());
  check_definition_update(out, body.as_object(), good_definition());
  return lines_of(errors);
}

TEST(definition_rules, each_fault_is_named_at_its_place) {
  EXPECT_THAT(faults_with("/spec/scope", "Namespaced"), IsEmpty());
  constexpr std::string_view cases[][3] = {
      {"/metadata/name", "other", R"(must be spec.names.plural+"."+spec.group)"},
      {"/spec/scope", "Cluster", R"(spec.scope: Invalid value: "Cluster": field is immutable)"},
      {"/spec/names/shortNames", "[B]", "spec.names.shortNames[0]: Invalid value"},
      {"/spec/group", "backup.k8s.io", "protected groups must have approval annotation"},
      {"/spec/versions/0/storage", "false", "must have exactly one version marked as storage version"},
      {"/spec/versions/0/schema", "{}", "spec.versions[0].schema.openAPIV3Schema: Required value"},
      {"/spec/versions/0/schema/openAPIV3Schema/type", "string",
       R"(spec.validation.openAPIV3Schema.type: Invalid value: "string")"},
      {"/spec/versions/0/selectableFields", "[{jsonPath: .spec.a}]", "does not refer to a valid field"},
      {"/spec/versions/0/additionalPrinterColumns", "[{name: A, type: text, jsonPath: .a}]",
       "must be one of boolean,date,integer,number,string"},
      {"/spec/versions/0/subresources", "{scale: {specReplicasPath: .status.n, statusReplicasPath: .status.n}}",
       "should be a json path under .spec"},
      {"/spec/conversion/strategy", "Webhook", "required when strategy is set to Webhook"},
      {"/status/storedVersions", "[v0, v1]", "v0 was previously a storage version"}};
  for (auto& [pointer, value, said] : cases)
    EXPECT_THAT(faults_with(pointer, value), testing::Contains(HasSubstr(std::string(said)))) << pointer;
}

TEST(definition_rules, the_status_cannot_lead_to_the_objects_of_another_type) {
  auto body = good_definition();
  api::set_at(body, {"status", "acceptedNames", "plural"}, "secrets");
  api::field_errors errors;
  validation::report out(errors);
  check_definition_status(out, body, good_definition());
  EXPECT_THAT(lines_of(errors), ElementsAre(HasSubstr("must be spec.names.plural")));
}

} // namespace
} // namespace troupe::policies::custom_resources
