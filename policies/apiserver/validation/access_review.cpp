#include "policies/apiserver/validation/access_review.hpp"
#include "policies/apiserver/validation/fields.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

namespace {

/// An unknown operator is valid, because a newer client may send one.
void check_reviewed_requirement(report& out, const field_path& at, const json::object& requirement, bool of_labels) {
  const auto key = api::string_at(requirement, {"key"}), operation = api::string_at(requirement, {"operator"});
  const bool has_values = has_items(requirement, {"values"});
  if (!of_labels && key.empty()) out.required(at / "key", "must be specified");
  if ((operation == "In" || operation == "NotIn") && !has_values)
    out.required(at / "values", "must be specified when `operator` is 'In' or 'NotIn'");
  if ((operation == "Exists" || operation == "DoesNotExist") && has_values)
    out.forbidden(at / "values", "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  if (!of_labels) return;
  out.invalid(at / "key", key, is_qualified_name(key));
  for (const auto& [value_at, value] : strings_in(at / "values", api::array_at(requirement, {"values"})))
    out.invalid(value_at, value, is_label_value(value));
}

void check_selector(report& out, const field_path& at, const json::object& attributes, std::string_view member) {
  auto* selector = api::object_at(attributes, {member});
  if (!selector) return;
  auto raw = api::string_at(*selector, {"rawSelector"});
  bool listed = has_items(*selector, {"requirements"});
  auto here = at / member;
  if (!raw.empty() && listed)
    out.invalid(here / "rawSelector", raw, "may not specified at the same time as requirements");
  if (raw.empty() && !listed)
    out.required(here / "requirements",
                 "when " + here.text() + " is specified, requirements or rawSelector is required");
  for (const auto& [requirement_at, requirement] : objects_in(here, *selector, "requirements"))
    check_reviewed_requirement(out, requirement_at, requirement, member == "labelSelector");
}

void check_metadata(report& out, std::string_view kind, const json::object& review) {
  bool local = kind == "LocalSubjectAccessReview";
  json::object rest;
  if (auto* metadata = api::object_at(review, {"metadata"})) rest = *metadata;
  rest.erase("managedFields");
  if (local) rest.erase("namespace");
  if (!api::semantically_equal(rest, json::object{}))
    out.invalid_shown(field_path("metadata"), json::serialize(rest),
                      local ? "must be empty except for namespace" : "must be empty");
}

} // namespace

api::field_errors validate_access_review(std::string_view kind, const json::object& review) {
  api::field_errors errors;
  report out(errors);
  constexpr field_path spec("spec");
  const auto resource_path = spec / "resourceAttributes", other_path = spec / "nonResourceAttributes";
  auto* resource = api::object_at(review, {"spec", "resourceAttributes"});
  auto* other = api::object_at(review, {"spec", "nonResourceAttributes"});
  if (resource && other)
    out.invalid_shown(
        other_path,
        shown_as("authorization.v1.NonResourceAttributes", api::find(review, {"spec", "nonResourceAttributes"})),
        "cannot be specified in combination with resourceAttributes");
  if (!resource && !other)
    out.invalid(resource_path, static_cast<const json::value*>(nullptr),
                "exactly one of nonResourceAttributes or resourceAttributes must be specified");
  if (kind != "SelfSubjectAccessReview" && api::string_at(review, {"spec", "user"}).empty() &&
      !has_items(review, {"spec", "groups"}))
    out.invalid(spec / "user", "", "at least one of user or group must be specified");
  if (resource)
    for (auto* selector : {"fieldSelector", "labelSelector"})
      check_selector(out, resource_path, *resource, selector);
  check_metadata(out, kind, review);
  if (kind != "LocalSubjectAccessReview") return errors;
  auto ns = resource ? api::string_at(*resource, {"namespace"}) : std::string_view();
  if (resource && ns != api::string_at(review, {"metadata", "namespace"}))
    out.invalid(resource_path / "namespace", ns, "must match metadata.namespace");
  if (other)
    out.invalid_shown(
        other_path,
        shown_as("authorization.v1.NonResourceAttributes", api::find(review, {"spec", "nonResourceAttributes"})),
        "disallowed on this kind of request");
  return errors;
}

} // namespace troupe::policies::validation
