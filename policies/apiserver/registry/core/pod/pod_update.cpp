#include "policies/api/list_index.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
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

namespace {

constexpr std::int64_t seconds_max = 2147483647;

/// True if nothing more is to be said because the lists have no common ground.
bool check_same_containers(report& out, const container_list_field& containers, const container_list_field& old) {
  if (containers.size() != old.size()) {
    out.forbidden(containers, "pod updates may not add or remove containers");
    return true;
  }
  for (const auto& container : containers)
    check_required(out, container.image());
  return false;
}

/// False if the deadline is so wrong that Kubernetes stops looking.
bool check_deadline(report& out, const int_field& seconds, const int_field& old) {
  if (!seconds.is_set()) {
    if (old.is_set()) out.invalid(seconds, seconds.raw(), "must not update from a positive integer to nil value");
    return true;
  }
  if (*seconds < 0 || *seconds > seconds_max) {
    out.invalid(seconds, is_in_range(*seconds, 0, seconds_max));
    return false;
  }
  if (old.is_set() && *old < *seconds) {
    out.invalid(seconds, "must be less than or equal to previous value");
    return false;
  }
  return true;
}

void check_added_tolerations(report& out, const corev1::pod_spec_field& spec, const corev1::pod_spec_field& old) {
  const auto identity = [](json::object toleration) {
    toleration.erase("tolerationSeconds");
    return api::semantic_key(std::move(toleration));
  };
  std::unordered_set<std::string> now;
  for (const auto& each : spec.tolerations())
    now.insert(identity(each.document()));
  bool kept = true;
  for (const auto& each : old.tolerations())
    kept &= now.contains(identity(each.document()));
  if (!kept) out.forbidden(spec.tolerations(), "existing toleration can not be modified except its tolerationSeconds");
}

void check_removed_gates(report& out, const corev1::pod_spec_field& spec, const corev1::pod_spec_field& old) {
  const api::list_index before(old.scheduling_gates().if_array(), {"name"});
  for (const auto& gate : spec.scheduling_gates()) {
    const auto name = gate.name();
    if (!before.find(*name))
      out.forbidden(name, fmt::format("only deletion is allowed, but found new scheduling gate '{}'", *name));
  }
}

void take_old_images(json::object& spec, const json::object& old, std::string_view list) {
  auto* now = defaulting::array_in(spec, list);
  auto* before = api::array_at(old, {list});
  if (!now || !before) return;
  for (std::size_t i = 0; i < std::min(now->size(), before->size()); ++i)
    if (auto* container = (*now)[i].if_object()) (*container)["image"] = corev1::container((*before)[i]).image();
}

/// An empty term matches no node, so an addition would widen it.
bool matches_no_node(corev1::node_selector_term term) {
  return term.match_expressions().empty() && term.match_fields().empty();
}

/// A pod that is held back by gates may narrow where it can go.
void check_gated_placement(report& out, json::object& spec, const json::object& old) {
  const corev1::pod_spec_field updated(spec_at, spec), stored(spec_at, old);
  auto *now = updated.node_selector().if_object(), *before = stored.node_selector().if_object();
  bool narrowed = true;
  for (const auto [key, value] : api::string_map(before))
    narrowed &= now && now->contains(key) && api::string_at(*now, {key}) == value;
  if (!narrowed)
    out.invalid_shown(updated.node_selector(), shown_map(now),
                      "only additions to nodeSelector are allowed (no mutations or deletions)");
  strategy::take(spec, old, "nodeSelector");
  const auto terms_of = [](const corev1::pod_spec_field& pod) {
    return pod.affinity().node_affinity().required_during_scheduling_ignored_during_execution().node_selector_terms();
  };
  const auto terms_at = terms_of(updated);
  auto *terms = terms_at.if_array(), *old_terms = terms_of(stored).if_array();
  if (old_terms) {
    if (!terms || terms->size() != old_terms->size())
      out.invalid_shown(terms_at, terms ? json::serialize(*terms) : "[]",
                        "no additions/deletions to non-empty NodeSelectorTerms list are allowed");
    else
      for (std::size_t i = 0; i < terms->size(); ++i)
        for (auto list : {"matchExpressions", "matchFields"}) {
          const auto all = api::semantic_set(api::array_at((*terms)[i], {list}));
          if (!out.full() && !all.empty() && matches_no_node((*old_terms)[i]))
            out.invalid_shown(terms_at[i], json::serialize((*terms)[i]),
                              "only additions are allowed (no mutations or deletions)");
          for (const auto& wanted : objects_in(api::array_at((*old_terms)[i], {list})))
            if (!out.full() && !all.contains(api::semantic_key(wanted)))
              out.invalid_shown(terms_at[i], json::serialize((*terms)[i]),
                                "only additions are allowed (no mutations or deletions)");
        }
  }
  auto* affinity = stored.affinity().node_affinity().if_object();
  if (affinity)
    api::set_at(spec, {"affinity", "nodeAffinity"}, *affinity);
  else
    api::erase_at(spec, {"affinity", "nodeAffinity"});
  // The affinity may be added or removed together with its node affinity.
  if (updated.affinity().document().empty() && stored.affinity().document().empty())
    strategy::take(spec, old, "affinity");
}

} // namespace

void check_pod_update(report& out, const json::object& body, const json::object& previous) {
  check_fixed_pod_annotations(out, body, previous);
  const auto now = corev1::pod_field(body).spec(), before = corev1::pod_field(previous).spec();
  auto *spec = now.if_object(), *old = before.if_object();
  if (!spec || !old) return;
  if (check_same_containers(out, now.containers(), before.containers())) return;
  if (check_same_containers(out, now.init_containers(), before.init_containers())) return;
  if (!check_deadline(out, now.active_deadline_seconds(), before.active_deadline_seconds())) return;
  check_added_tolerations(out, now, before);
  check_removed_gates(out, now, before);
  static const auto& spec_type = schema::builtin_type("core.v1.PodSpec");
  if (schema::equal(spec_type, *spec, *old)) return;
  auto rest = *spec;
  for (auto list : {"containers", "initContainers"})
    take_old_images(rest, *old, list);
  for (auto name : {"activeDeadlineSeconds", "schedulingGates", "tolerations"})
    strategy::take(rest, *old, name);
  if (*before.termination_grace_period_seconds() < 0 && *now.termination_grace_period_seconds() == 1)
    strategy::take(rest, *old, "terminationGracePeriodSeconds");
  if (!before.scheduling_gates().empty()) check_gated_placement(out, rest, *old);
  if (!schema::equal(spec_type, rest, *old))
    out.forbidden(spec_at,
                  "pod updates may not change fields other than "
                  "`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec."
                  "tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` "
                  "(allow it to be set to 1 if it was previously negative)\n" +
                      difference_of("core.v1.PodSpec", json::value(*old), json::value(rest)));
}

} // namespace troupe::policies::validation
