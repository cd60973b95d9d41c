#include "policies/controller_manager/api_config/role_aggregation.hpp"
#include "policies/api/editors/rbac_v1.hpp"
#include "policies/api/list_index.hpp"
#include "policies/api/selector.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

const api::group_resource cluster_roles_type{"rbac.authorization.k8s.io", "clusterroles"};

/// The selectors by which a role gathers others; one that cannot be read chooses nothing.
std::vector<api::label_selector> selectors_of(rbacv1::cluster_role role) {
  std::vector<api::label_selector> out;
  for (const auto each : role.aggregation_rule().cluster_role_selectors()) {
    auto selector = api::label_selector::from(each);
    out.push_back(selector ? std::move(*selector) : api::label_selector::nothing());
  }
  return out;
}

bool is_aggregated(rbacv1::cluster_role role) { return bool(role.aggregation_rule()); }

} // namespace

std::vector<api::object_key> aggregated_by(const api::object_table& cluster_roles, const api::object* before,
                                           const api::object* after) {
  std::vector<api::object_key> out;
  if (after && is_aggregated(*after)) out.push_back(after->key());
  for (auto& role : cluster_roles) {
    if (!is_aggregated(*role) || (after && role->name() == after->name())) continue;
    auto selectors = selectors_of(*role);
    if (std::ranges::any_of(selectors, [&](auto& s) {
          return (before && s.matches(before->labels())) || (after && s.matches(after->labels()));
        }))
      out.push_back(role->key());
  }
  return out;
}

plan plan_role_aggregation(const api::object_table& cluster_roles, const api::object_key& key) {
  plan out;
  auto role = cluster_roles.find(key);
  if (!role || role->deleting() || !is_aggregated(*role)) return out;
  json::array rules;
  std::unordered_set<std::string> known;
  std::unordered_set<std::string_view> gathered;
  for (auto& selector : selectors_of(*role))
    for (auto& other : cluster_roles) {
      if (other->name() == key.name || !selector.matches(other->labels())) continue;
      if (!gathered.insert(other->name()).second) continue;
      for (auto& rule : rbacv1::cluster_role(*other).rules().document())
        if (known.insert(api::semantic_key(rule)).second) rules.push_back(rule);
    }
  if (api::semantically_equal(rules, json::array(rbacv1::cluster_role(*role).rules().document(), json::storage_ptr())))
    return out;
  auto body = editable(*role);
  rbacv1::cluster_role_editor(body).set_rules(rules);
  out.then(update(cluster_roles_type, std::move(body)));
  out.reason = "the aggregated roles have changed";
  return out;
}

} // namespace troupe::policies::controllers
