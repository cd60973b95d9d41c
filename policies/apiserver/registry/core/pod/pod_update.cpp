#include "policies/api/list_index.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::validation {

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
