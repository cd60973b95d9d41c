#include "policies/api/views/policy_v1.hpp"
#include "policies/apiserver/fields/policy_v1.hpp"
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
  const auto spec = policyv1::pod_disruption_budget_field(body).spec();
  if (spec.min_available().is_set() && spec.max_unavailable().is_set())
    out.invalid_shown(spec, shown_as("policy.v1.PodDisruptionBudgetSpec", spec.raw()),
                      "minAvailable and maxUnavailable cannot be both set");
  for (const auto& field : {spec.min_available(), spec.max_unavailable()}) {
    check_count_or_percent(out, field);
    check_at_most_all(out, field);
  }
  check_label_selector(out, spec.selector());
  check_optional_one_of(out, spec.unhealthy_pod_eviction_policy(), {"AlwaysAllow", "IfHealthyBudget"});
}

void check_disruption_budget_status(report& out, const json::object& body, const json::object&) {
  const auto status = policyv1::pod_disruption_budget_field(body).status();
  check_conditions(out, status.conditions(), status.conditions().if_array());
  for (const auto& field :
       {status.disruptions_allowed(), status.current_healthy(), status.desired_healthy(), status.expected_pods()})
    check_not_negative(out, field);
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
