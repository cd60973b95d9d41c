#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

bool empty_list(const json::object& in, std::string_view name) {
  auto* list = api::array_at(in, {name});
  return !list || list->empty();
}

void check_rules(report& out, const json::object& body, scope where) {
  constexpr field_path root("rules");
  for_each(api::array_at(body, {"rules"}), [&](std::size_t i, const json::object& rule) {
    auto at = root[i];
    if (empty_list(rule, "verbs")) out.required(at / "verbs", "verbs must contain at least one value");
    if (!empty_list(rule, "nonResourceURLs")) {
      auto text = shown(rule.if_contains("nonResourceURLs"));
      if (where == scope::namespaced)
        out.invalid_shown(at / "nonResourceURLs", text, "namespaced rules cannot apply to non-resource URLs");
      if (!empty_list(rule, "apiGroups") || !empty_list(rule, "resources") || !empty_list(rule, "resourceNames"))
        out.invalid_shown(at / "nonResourceURLs", text,
                          "rules cannot apply to both regular resources and non-resource URLs");
      return;
    }
    if (empty_list(rule, "apiGroups"))
      out.required(at / "apiGroups", "resource rules must supply at least one api group");
    if (empty_list(rule, "resources"))
      out.required(at / "resources", "resource rules must supply at least one resource");
  });
}

void check_role(report& out, const json::object& body) { check_rules(out, body, scope::namespaced); }

void check_cluster_role(report& out, const json::object& body) {
  check_rules(out, body, scope::cluster);
  auto* aggregation = api::object_at(body, {"aggregationRule"});
  if (!aggregation) return;
  constexpr field_path at("aggregationRule.clusterRoleSelectors");
  if (empty_list(*aggregation, "clusterRoleSelectors"))
    return out.required(at, "at least one clusterRoleSelector required if aggregationRule is non-nil");
  for_each(api::array_at(*aggregation, {"clusterRoleSelectors"}), [&](std::size_t i, const json::object& selector) {
    check_label_selector(out, at[i], &selector);
    if (!api::label_selector::from_document(&selector)) out.invalid_shown(at[i], "null", "invalid label selector.");
  });
}

} // namespace

kind cluster_role_kind() { return {.valid = {.always = check_cluster_role, .name = is_path_segment}}; }

kind role_kind() { return {.valid = {.always = check_role, .name = is_path_segment}}; }

} // namespace troupe::policies::kinds
