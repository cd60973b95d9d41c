#include "policies/api/list_index.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/profile_annotations.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

constexpr field_path annotations_at("metadata.annotations");

void check_deletion_cost(report& out, const json::object& annotations, const json::object& old) {
  constexpr std::string_view cost = "controller.kubernetes.io/pod-deletion-cost";
  const auto value = api::string_at(annotations, {cost});
  if (!annotations.contains(cost) || (old.contains(cost) && api::string_at(old, {cost}) == value)) return;
  bool padded = value.size() > 1 && (value[0] == '0' || value.starts_with("-0"));
  if (!text::parse_integer<std::int32_t>(value) || padded)
    out.invalid(annotations_at.key(cost), value, "must be a 32bit integer");
}

void check_pod_annotations(report& out, const corev1::pod_field& body) {
  const auto& annotations = body.metadata().annotations().document();
  constexpr std::string_view mirror = "kubernetes.io/config.mirror";
  if (annotations.contains(mirror) && body.spec().node_name().empty())
    out.invalid(annotations_at.key(mirror), api::string_at(annotations, {mirror}),
                "must set spec.nodeName if mirror pod annotation is set");
  if (!out.updates()) check_deletion_cost(out, annotations, no_object);
}

/// Kubernetes has no such limit. Every container that starts or exits rewrites the status of all the others.
void check_container_count(report& out, const field_path& at, const corev1::pod_spec_field& spec) {
  constexpr std::size_t containers_max = 1000;
  std::size_t count = 0;
  for (const auto& list : container_lists(spec))
    count += list.size();
  if (count > containers_max) out.too_many(at, count, containers_max);
}

/// Kubernetes has no such limits. Each of these can be a mount on the host, which slows down every pod's start.
void check_mount_count(report& out, const corev1::pod_spec_field& spec) {
  constexpr std::size_t mounts_max = 1000;
  if (const auto count = spec.volumes().size(); count > mounts_max) out.too_many(spec.volumes(), count, mounts_max);
  std::size_t sub_paths = 0;
  for (const auto& list : {spec.init_containers(), spec.containers()})
    for (const auto& container : list)
      for (const auto& mount : container.volume_mounts())
        if (!mount.sub_path().empty() || !mount.sub_path_expr().empty()) ++sub_paths;
  if (sub_paths > mounts_max)
    out.forbidden(spec.containers(), fmt::format("{} volume mounts have a subPath, and the limit is {}; mount "
                                                 "whole volumes instead",
                                                 sub_paths, mounts_max));
}

void check_images(report& out, const corev1::pod_spec_field& spec) {
  for (const auto& list : {spec.containers(), spec.init_containers()})
    for (const auto& container : list) {
      const auto image = container.image();
      if (text::trim(*image) != *image) out.invalid(image, "must not have leading or trailing whitespace");
    }
}

/// The pod-wide rules that an ephemeral container can break. A stored pod that already breaks them is exempt.
void check_ephemeral_volume_use(report& out, const corev1::pod_spec_field& spec, const corev1::pod_spec_field& old) {
  for (const auto check : {check_variable_files, check_pod_security}) {
    api::field_errors stored_errors;
    report stored(stored_errors);
    check(stored, old);
    if (stored_errors.empty()) check(out, spec);
  }
}

void check_token_volumes(report& out, const corev1::pod_spec_field& spec) {
  if (!spec.service_account_name().empty()) return;
  for (const auto& volume : spec.volumes())
    for (const auto& source : volume.projected().sources())
      if (source.service_account_token().is_set())
        out.forbidden(source.service_account_token(), "must not be specified when serviceAccountName is not set");
}

} // namespace

void check_pod(report& out, const json::object& body) {
  const corev1::pod_field pod(body);
  const auto spec = pod.spec();
  check_pod_annotations(out, pod);
  check_profile_annotations(out, annotations_at, corev1::pod_template_spec_field(body));
  check_pod_spec(out, spec, &pod.metadata().document());
  check_token_volumes(out, spec);
  check_images(out, spec);
}

void check_fixed_pod_annotations(report& out, const json::object& body, const json::object& old) {
  const auto fixed_name = [](std::string_view key) -> std::string_view {
    if (key.starts_with("container.apparmor.security.beta.kubernetes.io/")) return "AppArmor annotations";
    return key == "kubernetes.io/config.mirror" ? "mirror pod annotation" : "";
  };
  const auto& now = object_or_empty(body, {"metadata", "annotations"});
  const auto& before = object_or_empty(old, {"metadata", "annotations"});
  for (const auto& each : before)
    if (const auto name = fixed_name(each.key()); !name.empty())
      if (const auto* value = now.if_contains(each.key()); !value || *value != each.value())
        out.forbidden(annotations_at.key(each.key()), fmt::format("may not remove or update {}", name));
  for (const auto& each : now)
    if (const auto name = fixed_name(each.key()); !name.empty() && !before.contains(each.key()))
      out.forbidden(annotations_at.key(each.key()), fmt::format("may not add {}", name));
  // These may change, but only to a valid value.
  check_deletion_cost(out, now, before);
  check_changed_seccomp_annotations(out, annotations_at, now, before);
}

void check_pod_create(report& out, const json::object& body) {
  const auto spec = corev1::pod_field(body).spec();
  check_container_count(out, spec.containers(), spec);
  check_mount_count(out, spec);
  if (!spec.resource_claims().empty() && api::find(body, {"metadata", "annotations", "kubernetes.io/config.mirror"}))
    out.forbidden(field_path(), "static pods do not support resource claims");
  if (!spec.ephemeral_containers().empty()) out.forbidden(spec.ephemeral_containers(), "cannot be set on create");
  if (!spec.node_name().empty() && !spec.scheduling_gates().empty())
    out.forbidden(spec.node_name(), "cannot be set until all schedulingGates have been cleared");
}

api::field_errors validate_ephemeral_containers(const json::object& pod, const json::object& old) {
  api::field_errors errors;
  report out(errors);
  const corev1::pod_field updated(pod);
  const corev1::pod_field stored(old);
  const auto spec = updated.spec();
  if (!spec) return errors;
  const auto at = spec.ephemeral_containers();
  const auto metadata = updated.metadata();
  if (metadata && stored.metadata()) check_metadata_update(out, metadata.document(), stored.metadata().document());
  api::field_errors ignored;
  report volumes(ignored);
  check_ephemeral_container_list(out, {spec, check_volumes(volumes, spec.volumes(), metadata.if_object()), 0});
  if (api::find(pod, {"metadata", "annotations", "kubernetes.io/config.mirror"}))
    out.forbidden(field_path(), "static pods do not support ephemeral containers");
  check_container_count(out, at, spec);
  check_ephemeral_volume_use(out, spec, stored.spec());
  const api::list_index now(spec.ephemeral_containers().if_array(), {"name"});
  for (const auto& before : stored.spec().ephemeral_containers()) {
    auto name = *before.name();
    const auto* found = now.find(name);
    if (!found)
      out.forbidden(at, "existing ephemeral containers \"" + std::string(name) + "\" may not be removed\n");
    else if (!schema::equal(schema::builtin_type("core.v1.EphemeralContainer"), *found, before.document()))
      out.forbidden(at, "existing ephemeral containers \"" + std::string(name) + "\" may not be changed\n");
  }
  return errors;
}

} // namespace troupe::policies::validation
