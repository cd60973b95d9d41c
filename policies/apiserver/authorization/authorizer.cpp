#include "policies/apiserver/authorization/authorizer.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/apiserver/authorization/default_roles.hpp"
#include <algorithm>
#include <array>

namespace troupe::policies::authorization {

namespace {

/// The roles that count, those of the store first; null ones do not.
std::array<const role_index*, 3> roles_of(const authorization_view& view) {
  bool initial = !view.roles || !has_defaults(*view.roles);
  return {view.roles, &component_roles(), initial ? &initial_roles() : nullptr};
}

std::string joined(std::string first, const std::string& second) {
  if (!first.empty() && !second.empty()) first += '\n';
  return first += second;
}

} // namespace

verdict authorize(const attributes& request, const authorization_view& view, reasons wanted) {
  if (request.who.in_group("system:masters")) return {decision::allow, ""};
  if (is_allowed_for_host(request)) return {decision::allow, ""};
  auto node = authorize_node(request, view.references);
  if (node.outcome != decision::no_opinion) return node;
  for (auto* roles : roles_of(view))
    if (auto grant = roles ? roles->find(request) : std::nullopt)
      return {decision::allow, wanted == reasons::all ? grant->text() : std::string()};
  auto missing = view.roles ? view.roles->missing_roles(request.who, request.ns) : std::string();
  return {decision::deny, joined(std::move(node.reason), missing)};
}

rule_list rules_for(const user& who, std::string_view ns, const authorization_view& view) {
  rule_list out;
  auto add = [&](const policy_rule& rule) {
    if (std::ranges::find(out.rules, rule) == out.rules.end()) out.rules.push_back(rule);
  };
  for (auto* roles : roles_of(view))
    if (roles)
      for (auto* rule : roles->rules_for(who, ns))
        add(*rule);
  if (who.in_group("system:masters")) std::ranges::for_each(full_authority(), add);
  if (who.name.starts_with("system:node:") && who.in_group("system:nodes")) {
    out.incomplete = true;
    out.error = "node authorizer does not support user rule resolution";
  }
  if (view.roles) out.error = joined(std::move(out.error), view.roles->missing_roles(who, ns));
  return out;
}

bool is_allowed_for_host(const attributes& request) {
  constexpr std::string_view prefix = "troupe:host:";
  const std::string_view user = request.who.name;
  if (!user.starts_with(prefix) || !request.who.in_group("troupe:hosts") || !request.subresource.empty()) return false;
  if (request.api_group.empty() && request.resource == "events")
    return request.verb == "create" || request.verb == "patch";
  return request.api_group == "coordination.k8s.io" && request.resource == "leases" && request.verb == "patch" &&
         request.ns == services::host_lease_namespace && !request.name.empty() &&
         request.name == user.substr(prefix.size());
}

} // namespace troupe::policies::authorization
