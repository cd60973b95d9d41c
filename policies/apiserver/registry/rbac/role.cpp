#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

void check_rules(report& out, const json::object& body, scope where) {
  constexpr field_path root("rules");
  for (const auto& [at, rule] : objects_in(root, api::array_at(body, {"rules"}))) {
    if (!has_items(rule, {"verbs"})) out.required(at / "verbs", "verbs must contain at least one value");
    if (has_items(rule, {"nonResourceURLs"})) {
      auto text = shown(rule.if_contains("nonResourceURLs"));
      if (where == scope::namespaced)
        out.invalid_shown(at / "nonResourceURLs", text, "namespaced rules cannot apply to non-resource URLs");
      if (has_items(rule, {"apiGroups"}) || has_items(rule, {"resources"}) || has_items(rule, {"resourceNames"}))
        out.invalid_shown(at / "nonResourceURLs", text,
                          "rules cannot apply to both regular resources and non-resource URLs");
      continue;
    }
    if (!has_items(rule, {"apiGroups"}))
      out.required(at / "apiGroups", "resource rules must supply at least one api group");
    if (!has_items(rule, {"resources"}))
      out.required(at / "resources", "resource rules must supply at least one resource");
  }
}

void check_role(report& out, const json::object& body) { check_rules(out, body, scope::namespaced); }

void check_cluster_role(report& out, const json::object& body) {
  check_rules(out, body, scope::cluster);
  auto* aggregation = api::object_at(body, {"aggregationRule"});
  if (!aggregation) return;
  constexpr field_path at("aggregationRule.clusterRoleSelectors");
  if (!has_items(*aggregation, {"clusterRoleSelectors"}))
    return out.required(at, "at least one clusterRoleSelector required if aggregationRule is non-nil");
  for (const auto& [selector_at, selector] : objects_in(at, api::array_at(*aggregation, {"clusterRoleSelectors"}))) {
    check_label_selector(out, selector_at, &selector);
    if (!api::label_selector::from_document(&selector))
      out.invalid_shown(selector_at, "null", "invalid label selector.");
  }
}

} // namespace

kind cluster_role_kind() { return {.valid = {.always = check_cluster_role, .name = is_path_segment}}; }

kind role_kind() { return {.valid = {.always = check_role, .name = is_path_segment}}; }

} // namespace troupe::policies::kinds
