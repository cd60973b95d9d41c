#include "policies/api/schema/equality.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/qos.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

/// Containers stay as many and in their order. False if the rest cannot be compared.
bool check_order(report& out, const json::object& spec, const json::object& old, std::string_view name) {
  auto at = spec_at / name;
  auto &now = api::list_at(spec, {name}), &before = api::list_at(old, {name});
  if (now.size() != before.size()) {
    out.forbidden(at, fmt::format("{} may not be added or removed on resize", name));
    return false;
  }
  bool same = true;
  for (std::size_t i = 0; i < now.size(); ++i)
    if (corev1::container(now[i]).name() != corev1::container(before[i]).name()) {
      auto entry = at[i];
      out.forbidden(entry / "name", fmt::format("{} may not be renamed or reordered on resize", name));
      same = false;
    }
  return same;
}

bool removed(const json::object& resources, const json::object& old, std::string_view list) {
  auto *now = api::object_at(resources, {list}), *before = api::object_at(old, {list});
  return before && std::any_of(before->begin(), before->end(),
                               [&](auto& member) { return !now || !now->contains(member.key()); });
}

const json::object& resources_of(const json::value& owner) { return object_or_empty(owner, {"resources"}); }

/// The owner with the old amounts of what may change, to compare the rest with.
json::value with_old_amounts(json::value owner, const json::value& old) {
  auto* object = owner.if_object();
  if (!object) return owner;
  for (auto list : {"limits", "requests"})
    for (auto resource : {"cpu", "memory"})
      if (auto* before = api::find(old, {"resources", list, resource}))
        api::set_at(*object, {"resources", list, resource}, *before);
      else
        api::erase_at(*object, {"resources", list, resource});
  return owner;
}

bool same_container(const json::value& a, const json::value& b) {
  if (!a.is_object() || !b.is_object()) return a == b;
  return schema::equal(schema::builtin_type("core.v1.Container"), a.get_object(), b.get_object());
}

void check_container(report& out, const field_path& at, const json::value& container, const json::value& old,
                     bool ends) {
  auto resources_at = at / "resources";
  for (auto list : {"requests", "limits"})
    if (removed(resources_of(container), resources_of(old), list))
      out.forbidden(resources_at / list, fmt::format("resource {} cannot be removed", list));
  bool changed = !same_container(container, old);
  if (changed && !same_container(with_old_amounts(container, old), old))
    out.forbidden(ends ? at : spec_at, ends ? "only cpu and memory resources for init or sidecar containers are mutable"
                                            : "only cpu and memory resources are mutable");
}

/// An init container that is not restarted cannot take new amounts by a restart.
void check_no_restart(report& out, const field_path& at, const json::value& container, const json::value& old) {
  if (corev1::container(container).restart_policy() == "Always" || same_container(container, old)) return;
  for (const auto policy : corev1::container(container).resize_policy())
    if (policy.restart_policy() == "RestartContainer")
      out.forbidden(at, "non-sidecar init containers with a resize policy of RestartContainer cannot be resized");
}

void check_whole_pod(report& out, const json::object& spec, const json::object& old) {
  auto at = spec_at / "resources";
  if (!absent(old, "resources") && absent(spec, "resources"))
    return out.forbidden(at, "pod-level resources cannot be removed");
  json::value now(spec), before(old);
  for (auto list : {"requests", "limits"})
    if (removed(resources_of(now), resources_of(before), list))
      out.forbidden(at / list, fmt::format("pod-level resource {} cannot be removed", list));
  if (!schema::equal(schema::builtin_type("core.v1.ResourceRequirements"), resources_of(with_old_amounts(now, before)),
                     resources_of(before)))
    out.forbidden(spec_at, "only cpu and memory resources are mutable at pod-level");
}

/// Nodes that can resize say what the containers have.
bool node_resizes(corev1::pod pod) {
  for (const auto status : pod.status().container_statuses())
    if (status.state().running()) return static_cast<bool>(status.resources());
  return true;
}

} // namespace

api::field_errors validate_resize(const json::object& pod, const json::object& old) {
  api::field_errors errors;
  report out(errors, &old);
  check_metadata_update(out, object_or_empty(pod, {"metadata"}), object_or_empty(old, {"metadata"}));
  check_pod(out, pod);
  check_fixed_pod_annotations(out, pod, old);
  auto &spec = spec_of(pod), &before = spec_of(old);
  auto only = [&](std::string_view why) {
    errors.clear();
    out.forbidden(field_path(), why);
    return errors;
  };
  if (api::find(old, {"metadata", "annotations", "kubernetes.io/config.mirror"}))
    return only("static pods cannot be resized");
  if (corev1::pod_spec(before).os().name() == "windows") return only("windows pods cannot be resized");
  if (auto now = strategy::qos_class(spec);
      now != api::string_at(old, {"status", "qosClass"}, strategy::qos_class(before)))
    out.invalid(spec_at, corev1::pod(pod).status().qos_class(), "Pod QOS Class may not change as a result of resizing");
  if (!node_resizes(old)) out.forbidden(spec_at, "Pod running on node without support for resize");
  if (!absent(spec, "resources") || !absent(before, "resources")) check_whole_pod(out, spec, before);
  bool comparable = check_order(out, spec, before, "containers");
  comparable &= check_order(out, spec, before, "initContainers");
  if (!comparable) return errors;
  for (auto list : {"initContainers", "containers"}) {
    auto at = spec_at / list;
    auto &now = api::list_at(spec, {list}), &was = api::list_at(before, {list});
    bool init = list == std::string_view("initContainers");
    for (std::size_t i = 0; i < now.size(); ++i) {
      check_container(out, at[i], now[i], was[i], init);
      if (init) check_no_restart(out, at[i], now[i], was[i]);
    }
  }
  return errors;
}

} // namespace troupe::policies::validation
