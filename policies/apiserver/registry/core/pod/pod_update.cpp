#include "policies/api/list_index.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

constexpr std::int64_t seconds_max = 2147483647;

/// True if nothing more is to be said because the lists have no common ground.
bool check_same_containers(report& out, const json::object& spec, const json::object& old, std::string_view list) {
  auto *now = api::array_at(spec, {list}), *before = api::array_at(old, {list});
  auto at = spec_at / list;
  if ((now ? now->size() : 0) != (before ? before->size() : 0)) {
    out.forbidden(at, "pod updates may not add or remove containers");
    return true;
  }
  for (const auto& [entry, container] : objects_in(at, now))
    if (api::string_at(container, {"image"}).empty()) out.required(entry / "image");
  return false;
}

/// False if the deadline is so wrong that Kubernetes stops looking.
bool check_deadline(report& out, const json::object& spec, const json::object& old) {
  constexpr std::string_view name = "activeDeadlineSeconds";
  auto at = spec_at / name;
  if (absent(spec, name)) {
    if (!absent(old, name))
      out.invalid(at, spec.if_contains(name), "must not update from a positive integer to nil value");
    return true;
  }
  auto seconds = api::int_at(spec, {name});
  if (seconds < 0 || seconds > seconds_max) {
    out.invalid(at, seconds, is_in_range(seconds, 0, seconds_max));
    return false;
  }
  if (!absent(old, name) && api::int_at(old, {name}) < seconds) {
    out.invalid(at, seconds, "must be less than or equal to previous value");
    return false;
  }
  return true;
}

void check_added_tolerations(report& out, const json::object& spec, const json::object& old) {
  auto at = spec_at / "tolerations";
  const auto identity = [](json::object toleration) {
    toleration.erase("tolerationSeconds");
    return api::semantic_key(std::move(toleration));
  };
  std::unordered_set<std::string> now;
  for (const auto& each : objects_in(api::array_at(spec, {"tolerations"})))
    now.insert(identity(each));
  bool kept = true;
  for (const auto& each : objects_in(api::array_at(old, {"tolerations"})))
    kept &= now.contains(identity(each));
  if (!kept) out.forbidden(at, "existing toleration can not be modified except its tolerationSeconds");
}

void check_removed_gates(report& out, const json::object& spec, const json::object& old) {
  const api::list_index before(api::array_at(old, {"schedulingGates"}), {"name"});
  for (const auto& [entry, gate] : objects_in(spec_at, spec, "schedulingGates")) {
    auto name = api::string_at(gate, {"name"});
    if (!before.find(name))
      out.forbidden(entry / "name", fmt::format("only deletion is allowed, but found new scheduling gate '{}'", name));
  }
}

void take_old_images(json::object& spec, const json::object& old, std::string_view list) {
  auto* now = defaulting::array_in(spec, list);
  auto* before = api::array_at(old, {list});
  if (!now || !before) return;
  for (std::size_t i = 0; i < std::min(now->size(), before->size()); ++i)
    if (auto* container = (*now)[i].if_object()) (*container)["image"] = api::string_at((*before)[i], {"image"});
}

/// An empty term matches no node, so an addition would widen it.
bool matches_no_node(const json::value& term) {
  return api::list_at(term, {"matchExpressions"}).empty() && api::list_at(term, {"matchFields"}).empty();
}

/// A pod that is held back by gates may narrow where it can go.
void check_gated_placement(report& out, json::object& spec, const json::object& old) {
  auto *now = api::object_at(spec, {"nodeSelector"}), *before = api::object_at(old, {"nodeSelector"});
  bool narrowed = true;
  for (const auto [key, value] : api::string_map(before))
    narrowed &= now && now->contains(key) && api::string_at(*now, {key}) == value;
  if (!narrowed)
    out.invalid_shown(spec_at / "nodeSelector", shown_map(now),
                      "only additions to nodeSelector are allowed (no mutations or deletions)");
  strategy::take(spec, old, "nodeSelector");
  constexpr std::string_view required = "requiredDuringSchedulingIgnoredDuringExecution";
  auto *terms = api::array_at(spec, {"affinity", "nodeAffinity", required, "nodeSelectorTerms"}),
       *old_terms = api::array_at(old, {"affinity", "nodeAffinity", required, "nodeSelectorTerms"});
  constexpr field_path terms_at(
      "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms");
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
  auto* affinity = api::object_at(old, {"affinity", "nodeAffinity"});
  if (affinity)
    api::set_at(spec, {"affinity", "nodeAffinity"}, *affinity);
  else
    api::erase_at(spec, {"affinity", "nodeAffinity"});
  // The affinity may be added or removed together with its node affinity.
  if (object_or_empty(spec, {"affinity"}).empty() && object_or_empty(old, {"affinity"}).empty())
    strategy::take(spec, old, "affinity");
}

} // namespace

void check_pod_update(report& out, const json::object& body, const json::object& previous) {
  check_fixed_pod_annotations(out, body, previous);
  auto *spec = api::object_at(body, {"spec"}), *old = api::object_at(previous, {"spec"});
  if (!spec || !old) return;
  for (auto list : {"containers", "initContainers"})
    if (check_same_containers(out, *spec, *old, list)) return;
  if (!check_deadline(out, *spec, *old)) return;
  check_added_tolerations(out, *spec, *old);
  check_removed_gates(out, *spec, *old);
  static const auto& spec_type = schema::builtin_type("core.v1.PodSpec");
  if (schema::equal(spec_type, *spec, *old)) return;
  auto rest = *spec;
  for (auto list : {"containers", "initContainers"})
    take_old_images(rest, *old, list);
  for (auto name : {"activeDeadlineSeconds", "schedulingGates", "tolerations"})
    strategy::take(rest, *old, name);
  if (api::int_at(*old, {"terminationGracePeriodSeconds"}) < 0 &&
      api::int_at(rest, {"terminationGracePeriodSeconds"}) == 1)
    strategy::take(rest, *old, "terminationGracePeriodSeconds");
  if (has_items(*old, {"schedulingGates"})) check_gated_placement(out, rest, *old);
  if (!schema::equal(spec_type, rest, *old))
    out.forbidden(spec_at,
                  "pod updates may not change fields other than "
                  "`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec."
                  "tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` "
                  "(allow it to be set to 1 if it was previously negative)\n" +
                      difference_of("core.v1.PodSpec", json::value(*old), json::value(rest)));
}

} // namespace troupe::policies::validation
