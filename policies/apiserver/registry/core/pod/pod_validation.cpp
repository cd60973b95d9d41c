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

void check_pod_annotations(report& out, const json::object& body) {
  auto* annotations = api::object_at(body, {"metadata", "annotations"});
  if (!annotations) return;
  constexpr std::string_view mirror = "kubernetes.io/config.mirror";
  if (annotations->contains(mirror) && api::string_at(body, {"spec", "nodeName"}).empty())
    out.invalid(annotations_at.key(mirror), api::string_at(*annotations, {mirror}),
                "must set spec.nodeName if mirror pod annotation is set");
  if (!out.updates()) check_deletion_cost(out, *annotations, no_object);
}

/// Kubernetes has no such limit. Every container that starts or exits rewrites the status of all the others.
void check_container_count(report& out, const field_path& at, const json::object& spec) {
  constexpr std::size_t containers_max = 1000;
  std::size_t count = 0;
  for (auto list : {"initContainers", "containers", "ephemeralContainers"})
    count += api::list_at(spec, {list}).size();
  if (count > containers_max) out.too_many(at, count, containers_max);
}

/// Kubernetes has no such limits. Each of these can be a mount on the host, which slows down every pod's start.
void check_mount_count(report& out, const json::object& spec) {
  constexpr std::size_t mounts_max = 1000;
  if (const auto count = api::list_at(spec, {"volumes"}).size(); count > mounts_max)
    out.too_many(spec_at / "volumes", count, mounts_max);
  std::size_t sub_paths = 0;
  for (auto list : {"initContainers", "containers"})
    for (auto& container : api::list_at(spec, {list}))
      for (auto& mount : api::list_at(container, {"volumeMounts"}))
        if (!api::string_at(mount, {"subPath"}).empty() || !api::string_at(mount, {"subPathExpr"}).empty()) ++sub_paths;
  if (sub_paths > mounts_max)
    out.forbidden(spec_at / "containers", fmt::format("{} volume mounts have a subPath, and the limit is {}; mount "
                                                      "whole volumes instead",
                                                      sub_paths, mounts_max));
}

void check_images(report& out, const json::object& spec) {
  for (auto list : {"containers", "initContainers"})
    for (const auto& [entry, container] : objects_in(spec_at, spec, list)) {
      auto image = api::string_at(container, {"image"});
      if (text::trim(image) != image)
        out.invalid(entry / "image", image, "must not have leading or trailing whitespace");
    }
}

/// The pod-wide rules that an ephemeral container can break. A stored pod that already breaks them is exempt.
void check_ephemeral_volume_use(report& out, const json::object& spec, const json::object& old) {
  for (const auto check : {check_variable_files, check_pod_security}) {
    api::field_errors stored_errors;
    report stored(stored_errors);
    check(stored, spec_at, old);
    if (stored_errors.empty()) check(out, spec_at, spec);
  }
}

void check_token_volumes(report& out, const json::object& spec) {
  if (!api::string_at(spec, {"serviceAccountName"}).empty()) return;
  for (const auto& [at, volume] : objects_in(spec_at, spec, "volumes"))
    for (const auto& [entry, source] :
         objects_in(at / "projected.sources", api::array_at(volume, {"projected", "sources"})))
      if (!absent(source, "serviceAccountToken"))
        out.forbidden(entry / "serviceAccountToken", "must not be specified when serviceAccountName is not set");
}

} // namespace

void check_pod(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  check_pod_annotations(out, body);
  check_profile_annotations(out, annotations_at, spec_at, body);
  check_pod_spec(out, spec_at, spec, &object_or_empty(body, {"metadata"}));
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
  if (auto* spec = api::object_at(body, {"spec"})) {
    check_container_count(out, spec_at / "containers", *spec);
    check_mount_count(out, *spec);
  }
  if (has_items(body, {"spec", "resourceClaims"}) &&
      api::find(body, {"metadata", "annotations", "kubernetes.io/config.mirror"}))
    out.forbidden(field_path(), "static pods do not support resource claims");
  if (has_items(body, {"spec", "ephemeralContainers"}))
    out.forbidden(spec_at / "ephemeralContainers", "cannot be set on create");
  if (!api::string_at(body, {"spec", "nodeName"}).empty() && has_items(body, {"spec", "schedulingGates"}))
    out.forbidden(spec_at / "nodeName", "cannot be set until all schedulingGates have been cleared");
}

api::field_errors validate_ephemeral_containers(const json::object& pod, const json::object& old) {
  api::field_errors errors;
  report out(errors);
  auto *spec = api::object_at(pod, {"spec"}), *metadata = api::object_at(pod, {"metadata"});
  if (!spec) return errors;
  auto at = spec_at / "ephemeralContainers";
  if (metadata && api::object_at(old, {"metadata"}))
    check_metadata_update(out, *metadata, *api::object_at(old, {"metadata"}));
  api::field_errors ignored;
  report volumes(ignored);
  check_ephemeral_container_list(out, at,
                                 {*spec, check_volumes(volumes, at, api::array_at(*spec, {"volumes"}), metadata), 0});
  if (api::find(pod, {"metadata", "annotations", "kubernetes.io/config.mirror"}))
    out.forbidden(field_path(), "static pods do not support ephemeral containers");
  check_container_count(out, at, *spec);
  check_ephemeral_volume_use(out, *spec, spec_of(old));
  const api::list_index now(api::array_at(*spec, {"ephemeralContainers"}), {"name"});
  for (const auto& before : objects_in(api::array_at(old, {"spec", "ephemeralContainers"}))) {
    auto name = api::string_at(before, {"name"});
    const auto* found = now.find(name);
    if (!found)
      out.forbidden(at, "existing ephemeral containers \"" + std::string(name) + "\" may not be removed\n");
    else if (!schema::equal(schema::builtin_type("core.v1.EphemeralContainer"), *found, before))
      out.forbidden(at, "existing ephemeral containers \"" + std::string(name) + "\" may not be changed\n");
  }
  return errors;
}

} // namespace troupe::policies::validation
