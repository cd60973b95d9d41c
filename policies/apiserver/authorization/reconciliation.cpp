#include "policies/apiserver/authorization/reconciliation.hpp"
#include "policies/apiserver/authorization/escalation.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include <algorithm>

namespace troupe::policies::authorization {

namespace {

namespace json = api::json;
using action = repair::action;

constexpr std::string_view auto_update = "rbac.authorization.kubernetes.io/autoupdate";

/// Adds the expected labels or annotations that are not there; somebody's own values stay.
bool add_members(json::object& body, const json::object& expected, std::string_view map) {
  bool changed = false;
  for (auto& [key, value] : api::object_or_empty(expected, {"metadata", map}))
    if (!api::find(body, {"metadata", map, key})) {
      api::ensure_object(body, {"metadata", map})[key] = value;
      changed = true;
    }
  return changed;
}

/// Adds the expected items of a list that are not there.
bool add_items(json::object& body, const json::object& expected, std::string_view list) {
  auto* wanted = api::array_at(expected, {list});
  if (!wanted || wanted->empty()) return false;
  bool changed = false;
  auto& present = defaulting::ensure_array(body, list);
  for (auto& item : *wanted)
    if (std::ranges::none_of(present, [&](auto& p) { return api::semantically_equal(p, item); })) {
      present.push_back(item);
      changed = true;
    }
  return changed;
}

bool add_rules(json::object& body, const json::object& expected) {
  auto missing = missing_rules(read_rules(body), read_rules(expected));
  if (missing.empty()) return false;
  auto& rules = defaulting::ensure_array(body, "rules");
  auto list = [](const std::vector<std::string>& items) { return json::array(items.begin(), items.end()); };
  for (auto& rule : missing) {
    json::object next{{"verbs", list(rule.verbs)}};
    if (!rule.api_groups.empty()) next["apiGroups"] = list(rule.api_groups);
    if (!rule.resources.empty()) next["resources"] = list(rule.resources);
    if (!rule.resource_names.empty()) next["resourceNames"] = list(rule.resource_names);
    if (!rule.non_resource_urls.empty()) next["nonResourceURLs"] = list(rule.non_resource_urls);
    rules.push_back(std::move(next));
  }
  return true;
}

bool settle_aggregation(json::object& body, const json::object& expected) {
  auto* wanted = api::object_at(expected, {"aggregationRule"});
  if (wanted) return add_items(api::ensure_object(body, {"aggregationRule"}), *wanted, "clusterRoleSelectors");
  // Its rules would be overwritten with what it gathers.
  auto* has = body.if_contains("aggregationRule");
  return has && !has->is_null() && body.erase("aggregationRule") > 0;
}

} // namespace

repair reconcile(const json::object& expected, const api::object* present) {
  if (!present) return {action::create, expected};
  if (api::string_at(present->annotations(), {auto_update}) == "false") return {};
  auto* role = expected.if_contains("roleRef");
  auto* bound = present->body().if_contains("roleRef");
  if (role && (!bound || !api::semantically_equal(*role, *bound))) return {action::remove, {}};
  json::object body = present->body();
  bool changed = add_members(body, expected, "annotations");
  changed |= add_members(body, expected, "labels");
  changed |= role ? add_items(body, expected, "subjects") : add_rules(body, expected);
  if (!role) changed |= settle_aggregation(body, expected);
  return changed ? repair{action::update, std::move(body)} : repair{};
}

} // namespace troupe::policies::authorization
