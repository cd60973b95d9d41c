#include "policies/controller_manager/common/template_match.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/template_hash.hpp"
#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

const schema::type_info& template_type() {
  static const auto& type = schema::builtin_type("core.v1.PodTemplateSpec");
  return type;
}

/// Sums the hashes of the paths of all pointer fields that are set. The sum is stored, so it must not depend on the
/// order of members, or on fields that a later schema adds.
std::uint64_t hash_pointers(const json::value& value, const schema::value_info& shape, std::uint64_t path) {
  std::uint64_t sum = 0;
  if (value.is_array() && shape.element)
    for (const auto& item : value.get_array()) {
      path = schema::fingerprint(",", path);
      sum += hash_pointers(item, *shape.element, path);
    }
  if (!value.is_object() || !shape.type) return sum;
  for (const auto& member : value.get_object()) {
    const auto* field = shape.type->find(member.key());
    if (!field || member.value().is_null()) continue;
    const auto below = schema::fingerprint(member.key(), path);
    sum += (field->pointer ? below : 0) + hash_pointers(member.value(), field->value, below);
  }
  return sum;
}

/// Unlike `template_hash` alone, the digest depends on pointers to empty structs.
std::string template_digest(const json::object& pod_template) {
  schema::value_info shape;
  shape.type = &template_type();
  return fmt::format("{}-{:x}", template_hash(pod_template, std::nullopt), hash_pointers(pod_template, shape, 1));
}

std::int64_t revision_number(const api::object& revision) {
  if (!data_of_revision(revision).is_null()) return number_of_revision(revision);
  return troupe::text::parse_integer<std::int64_t>(annotation_of(revision, revision_annotation)).value_or(0);
}

const json::object& stored_template(const api::object& revision) {
  const auto& data = data_of_revision(revision);
  return (data.is_null() ? appsv1::replica_set(revision) : appsv1::replica_set(data)).spec().template_().document();
}

bool same_spec(const api::object& revision, const json::object& pod_template) {
  return schema::equal_at(template_type(), stored_template(revision), pod_template, {"spec"}, schema::equality::stored);
}

bool same_metadata(const api::object& revision, const json::object& pod_template) {
  const auto metadata_in = [&](corev1::pod_template_spec from) {
    json::object out{{"metadata", from.metadata().document()}};
    // The hash label of a ReplicaSet's template is not part of the Deployment's template.
    if (data_of_revision(revision).is_null())
      corev1::pod_template_spec_editor(out).metadata().erase_from_labels(template_hash_label);
    return out;
  };
  return schema::equal(template_type(), metadata_in(stored_template(revision)), metadata_in(pod_template));
}

bool differs_only_in_empty_objects(const api::object& revision, const json::object& pod_template) {
  const auto *own = stored_template(revision).if_contains("spec"), *wanted = pod_template.if_contains("spec");
  return own && wanted && api::semantically_equal(*own, *wanted) && !same_spec(revision, pod_template) &&
         same_metadata(revision, pod_template);
}

} // namespace

json::object pod_template_of(const api::object& revision) {
  json::object out(stored_template(revision), json::storage_ptr());
  out.erase("$patch");
  return out;
}

bool matches_template(const api::object& revision, const json::object& pod_template) {
  if (same_spec(revision, pod_template) && same_metadata(revision, pod_template)) return true;
  const auto digest = annotation_of(revision, equivalent_template_annotation);
  return !digest.empty() && digest == template_digest(pod_template);
}

batch record_equivalent_templates(const api::object_ptr& workload, const api::group_resource& type,
                                  const std::vector<api::object_ptr>& revisions) {
  // All workload kinds have the template and the observed generation in the same place.
  const appsv1::deployment view = *workload;
  const auto& wanted = view.spec().template_().document();
  const bool observed = view.status().observed_generation() >= workload->generation();
  batch out;
  for (const auto& revision : revisions) {
    if (!annotation_of(*revision, equivalent_template_annotation).empty()) continue;
    if (!differs_only_in_empty_objects(*revision, wanted)) continue;
    const auto is_later = [&](const auto& each) { return revision_number(*each) > revision_number(*revision); };
    const bool keeps_pods = observed && std::ranges::none_of(revisions, is_later);
    auto body = editable(*revision);
    edit_metadata(body).set_in_annotations(equivalent_template_annotation,
                                           keeps_pods ? template_digest(wanted) : "none");
    out.push_back(update(type, std::move(body)));
    if (keeps_pods)
      out.back().on_success = event{workload, true, "TemplateNotRolledOut",
                                    "An earlier release did not roll out a change to an empty field of the pod "
                                    "template. To apply it, run 'kubectl rollout restart'."};
  }
  return out;
}

} // namespace troupe::policies::controllers
