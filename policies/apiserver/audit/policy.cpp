#include "policies/apiserver/audit/policy.hpp"
#include <algorithm>

// The semantics are those of kube-apiserver's policy evaluator.
namespace troupe::policies::audit {

namespace {

bool has(const std::vector<std::string>& all, std::string_view one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

bool matches_path(std::string_view path, std::string_view wanted) {
  if (!wanted.ends_with('*')) return path == wanted;
  wanted.remove_suffix(1);
  return path.starts_with(wanted);
}

/// "*", "pods", "pods/log", "*/log" and "pods/*"; the last one means the pods themselves, too.
bool matches_resource(const authorization::attributes& r, std::string_view wanted) {
  if (wanted == "*" || wanted == r.resource_path()) return true;
  if (!r.subresource.empty() && wanted.starts_with("*/") && wanted.substr(2) == r.subresource) return true;
  return wanted.ends_with("/*") && wanted.substr(0, wanted.size() - 2) == r.resource;
}

bool matches(const group_resources& g, const authorization::attributes& r) {
  if (g.group != r.api_group) return false;
  if (g.resources.empty()) return true;
  if (!g.names.empty() && !has(g.names, r.name)) return false;
  return std::any_of(g.resources.begin(), g.resources.end(), [&](auto& wanted) { return matches_resource(r, wanted); });
}

bool matches(const rule& rule, const authorization::attributes& r) {
  if (!rule.users.empty() && !has(rule.users, r.who.name)) return false;
  auto ours = [&](auto& group) { return has(rule.groups, group); };
  if (!rule.groups.empty() && std::none_of(r.who.groups.begin(), r.who.groups.end(), ours)) return false;
  if (!rule.verbs.empty() && !has(rule.verbs, r.verb)) return false;
  if (!rule.namespaces.empty() || !rule.resources.empty()) {
    if (!r.is_resource()) return false;
    if (!rule.namespaces.empty() && !has(rule.namespaces, r.ns)) return false;
    return rule.resources.empty() ||
           std::any_of(rule.resources.begin(), rule.resources.end(), [&](auto& g) { return matches(g, r); });
  }
  if (rule.paths.empty()) return true;
  return !r.is_resource() &&
         std::any_of(rule.paths.begin(), rule.paths.end(), [&](auto& p) { return matches_path(r.path, p); });
}

} // namespace

std::string_view text(level l) noexcept {
  constexpr std::string_view names[] = {"None", "Metadata", "Request", "RequestResponse"};
  return names[static_cast<std::size_t>(l)];
}

std::string_view text(stage s) noexcept {
  constexpr std::string_view names[] = {"RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"};
  return names[static_cast<std::size_t>(s)];
}

verdict judge(const policy& p, const authorization::attributes& request) {
  auto found = std::find_if(p.rules.begin(), p.rules.end(), [&](auto& rule) { return matches(rule, request); });
  if (found == p.rules.end()) return {level::none, p.omitted, p.omit_managed_fields};
  verdict out{found->at, found->omitted, found->omit_managed_fields.value_or(p.omit_managed_fields)};
  out.omitted.add(p.omitted);
  return out;
}

} // namespace troupe::policies::audit
