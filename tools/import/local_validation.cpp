#include "tools/import/local_validation.hpp"
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/pod_security/evaluate.hpp"

namespace troupe::tools::kubectl::importing {

std::string validate_custom_resource(const item& resource, json::value definition) {
  place(definition, "status.acceptedNames.kind") = resource.type.kind;
  const auto declared = view(definition)["spec.versions"].item_with("name", resource.type.version);
  const policies::custom_resources::custom_version version(api::object::make(definition.as_object()),
                                                           declared.value().as_object());
  auto body = resource.object;
  if (const auto prefix = resource["metadata.generateName"].text(); resource.name.empty() && !prefix.empty())
    place(body, "metadata.name") = prefix + "x";
  auto conformed = version.conform(body.as_object());
  if (!conformed) fail("{}", conformed.error().message());
  if (declared["subresources.status"]) conformed->body.erase("status");
  auto errors = conformed->strict_errors;
  for (const auto& each : version.validate(conformed->body, nullptr))
    errors.push_back(each.field + ": " + each.message());
  if (!errors.empty()) fail("it does not match its CRD: {}", join(errors, ", "));
  return version.deprecation_warning();
}

void validate_pod_security(const item& pod, const item& ns) {
  const auto* labels = api::object_at(ns.object, {"metadata", "labels"});
  if (!labels) return;
  const auto enforced = policies::pod_security::read_labels(*labels).asked.enforce;
  const auto found = policies::pod_security::evaluate(
      enforced, {api::object_at(pod.object, {"metadata"}), api::object_at(pod.object, {"spec"})});
  if (!found.empty())
    fail("it violates PodSecurity {} of its namespace: {}", quote(policies::pod_security::text_of(enforced)),
         policies::pod_security::details_of(found));
}

} // namespace troupe::tools::kubectl::importing
