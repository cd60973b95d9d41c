#include "policies/apiserver/fields/rbac_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

void check_rules(report& out, const json::object& body, scope where) {
  for (const auto& rule : rbacv1::role_field(body).rules()) {
    if (rule.verbs().empty()) out.required(rule.verbs(), "verbs must contain at least one value");
    if (const auto urls = rule.non_resource_urls(); !urls.empty()) {
      const auto text = shown(urls.raw());
      if (where == scope::namespaced)
        out.invalid_shown(urls, text, "namespaced rules cannot apply to non-resource URLs");
      if (!rule.api_groups().empty() || !rule.resources().empty() || !rule.resource_names().empty())
        out.invalid_shown(urls, text, "rules cannot apply to both regular resources and non-resource URLs");
      continue;
    }
    if (rule.api_groups().empty()) out.required(rule.api_groups(), "resource rules must supply at least one api group");
    if (rule.resources().empty()) out.required(rule.resources(), "resource rules must supply at least one resource");
  }
}

void check_role(report& out, const json::object& body) { check_rules(out, body, scope::namespaced); }

void check_cluster_role(report& out, const json::object& body) {
  check_rules(out, body, scope::cluster);
  const auto aggregation = rbacv1::cluster_role_field(body).aggregation_rule();
  const auto selectors = aggregation.cluster_role_selectors();
  if (aggregation && selectors.empty())
    out.required(selectors, "at least one clusterRoleSelector required if aggregationRule is non-nil");
  for (const auto& selector : selectors) {
    check_label_selector(out, selector);
    if (!api::label_selector::from_document(selector.if_object()))
      out.invalid_shown(selector, "null", "invalid label selector.");
  }
}

} // namespace

kind cluster_role_kind() { return {.valid = {.always = check_cluster_role, .name = is_path_segment}}; }

kind role_kind() { return {.valid = {.always = check_role, .name = is_path_segment}}; }

} // namespace troupe::policies::kinds
