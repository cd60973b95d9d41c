#include "policies/api/views/policy_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"

namespace troupe::policies::kinds {

namespace {

void set_disruption_budget(json::object& body) {
  // Written by conversion from policy/v1beta1, where an empty selector selected nothing.
  constexpr std::string_view marker = "pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match";
  auto* spec = object_in(body, "spec");
  auto* selector = spec ? object_in(*spec, "selector") : nullptr;
  auto* labels = selector ? object_in(*selector, "matchLabels") : nullptr;
  if (!labels || !labels->contains(marker)) return;
  if (labels->size() > 1 || has_items(*selector, {"matchExpressions"})) labels->erase(marker);
}

void check_disruption_budget(report& out, const json::object& body) {
  constexpr field_path root("spec");
  auto* spec = api::object_at(body, {"spec"});
  if (!spec) return;
  if (!absent(*spec, "minAvailable") && !absent(*spec, "maxUnavailable"))
    out.invalid_shown(root, shown_as("policy.v1.PodDisruptionBudgetSpec", body.if_contains("spec")),
                      "minAvailable and maxUnavailable cannot be both set");
  for (auto name : {"minAvailable", "maxUnavailable"}) {
    check_count_or_percent(out, root / name, spec->if_contains(name));
    check_at_most_all(out, root / name, spec->if_contains(name));
  }
  check_label_selector(out, root / "selector", api::object_at(*spec, {"selector"}));
  check_optional_one_of(out, root, *spec, "unhealthyPodEvictionPolicy", {"AlwaysAllow", "IfHealthyBudget"});
}

void check_disruption_budget_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status");
  auto* status = api::object_at(body, {"status"});
  if (!status) return;
  check_conditions(out, at / "conditions", api::array_at(*status, {"conditions"}));
  for (auto name : {"disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"})
    check_not_negative(out, at, *status, name);
}

constexpr column budget_columns[] = {
    name_column,
    {"Min Available", "string", "", 0, "Minimum number or percentage of available pods.",
     [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "minAvailable"}), "N/A")); }},
    {"Max Unavailable", "string", "", 0, "Maximum number or percentage of unavailable pods.",
     [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "maxUnavailable"}), "N/A")); }},
    {"Allowed Disruptions", "integer", "", 0, "Pods that may be evicted now.",
     cell([](policyv1::pod_disruption_budget budget) { return budget.status().disruptions_allowed(); })},
    age_column,
};

} // namespace

kind pod_disruption_budget_kind() {
  return {.defaults = set_disruption_budget,
          .valid = {.always = check_disruption_budget,
                    .status = check_disruption_budget_status,
                    .name = is_path_segment,
                    .finalizers = finalizer_rule::any_name,
                    .metadata_last = true},
          .columns = table_columns<budget_columns>};
}

} // namespace troupe::policies::kinds
