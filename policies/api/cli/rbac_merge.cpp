#include "policies/api/cli/rbac_merge.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

namespace {

constexpr std::string_view aggregation_selectors = "aggregationRule.clusterRoleSelectors";

json::array items_missing_from(view held, view wanted) {
  json::array out;
  const auto present = held.items();
  for (const auto each : wanted.items())
    if (std::ranges::none_of(present, [&](view other) { return other.value() == each.value(); }))
      out.push_back(each.value());
  return out;
}

/// Without the server's defaults, a manifest would always differ from the stored binding.
void default_binding_groups(json::value& binding) {
  constexpr std::string_view group = "rbac.authorization.k8s.io";
  if (view(binding)["roleRef.apiGroup"] == "") place(binding, "roleRef.apiGroup") = group;
  if (!view(binding)["subjects"]) return;
  for (auto& subject : array_place(binding, "subjects")) {
    if (view(subject)["namespace"] == "") erase(subject, "namespace");
    if (view(subject)["apiGroup"] != "") continue;
    erase(subject, "apiGroup");
    if (view(subject)["kind"] != "ServiceAccount") place(subject, "apiGroup") = group;
  }
}

void merge_list(json::value& object, std::string_view path, view wanted, const json::array& missing, bool replace) {
  if (replace)
    place(object, path) = wanted[path].value();
  else
    for (const auto& each : missing)
      array_place(object, path).push_back(each);
}

} // namespace

rbac_merge merge_rbac(view existing, json::value wanted, bool remove_extra, rule_difference uncovered) {
  const bool binding = view(wanted)["kind"].text().ends_with("Binding");
  const auto* list = binding ? "subjects" : "rules";
  if (binding) default_binding_groups(wanted);
  const view want = wanted;
  if (!existing || existing["roleRef"].value() != want["roleRef"].value()) {
    erase(wanted, "metadata.resourceVersion");
    return {existing ? "recreate" : "create", wanted, items_missing_from({}, want[list])};
  }
  rbac_merge out{"", existing.value()};
  for (const auto* map : {"metadata.labels", "metadata.annotations"})
    for (const auto& [key, value] : want[map].members())
      object_place(out.result, map).emplace(key, value.value());
  out.added = binding ? items_missing_from(existing[list], want[list]) : uncovered(existing, want);
  // A controller fills in the rules of an aggregated role, so they are never extra.
  if (remove_extra && !(existing["aggregationRule"] && want["aggregationRule"]))
    out.removed = binding ? items_missing_from(want[list], existing[list]) : uncovered(want, existing);
  merge_list(out.result, list, want, out.added, remove_extra && out.added.size() + out.removed.size() != 0);
  if (want["aggregationRule"])
    merge_list(out.result, aggregation_selectors, want,
               items_missing_from(existing[aggregation_selectors], want[aggregation_selectors]), remove_extra);
  else
    erase(out.result, "aggregationRule");
  if (out.result != existing.value()) out.operation = "update";
  return out;
}

} // namespace troupe::policies::kubectl
