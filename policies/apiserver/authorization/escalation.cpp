#include "policies/apiserver/authorization/escalation.hpp"
#include "policies/api/label_syntax.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>
#include <tuple>

namespace troupe::policies::authorization {

namespace {

constexpr std::string_view group = "rbac.authorization.k8s.io";

using words = std::vector<std::string>;

bool has(const words& list, std::string_view item) { return std::ranges::find(list, item) != list.end(); }

/// Lists of the wanted rule have one item at most.
bool covers(const words& held, const words& wanted) {
  return wanted.empty() || has(held, "*") || has(held, wanted.front());
}

bool covers_resource(const words& held, const words& wanted) {
  if (covers(held, wanted)) return true;
  auto slash = wanted.front().find('/');
  return slash != std::string::npos && has(held, "*" + wanted.front().substr(slash));
}

bool covers_path(const words& held, const words& wanted) {
  return wanted.empty() || std::ranges::any_of(held, [&](std::string_view path) {
    if (path == wanted.front()) return true;
    return path.ends_with('*') && wanted.front().starts_with(path.substr(0, path.find_last_not_of('*') + 1));
  });
}

bool covers_name(const words& held, const words& wanted) {
  return held.empty() || (!wanted.empty() && has(held, wanted.front()));
}

bool covers(const policy_rule& held, const policy_rule& wanted) {
  return covers(held.verbs, wanted.verbs) && covers(held.api_groups, wanted.api_groups) &&
         covers_resource(held.resources, wanted.resources) && covers_name(held.resource_names, wanted.resource_names) &&
         covers_path(held.non_resource_urls, wanted.non_resource_urls);
}

/// The rule as rules that are covered by a single other rule or not at all.
words one(const std::string& item) { return {item}; }
std::vector<policy_rule> pieces(const policy_rule& rule) {
  std::vector<policy_rule> out;
  for (auto& api_group : rule.api_groups)
    for (auto& resource : rule.resources)
      for (auto& verb : rule.verbs) {
        if (rule.resource_names.empty()) out.push_back({one(verb), one(api_group), one(resource), {}, {}});
        for (auto& name : rule.resource_names)
          out.push_back({one(verb), one(api_group), one(resource), one(name), {}});
      }
  for (auto& path : rule.non_resource_urls)
    for (auto& verb : rule.verbs) out.push_back({one(verb), {}, {}, {}, one(path)});
  return out;
}

/// A line for each resource or path, in order.
std::string described(const std::vector<policy_rule>& missing) {
  std::map<std::tuple<words, words, words>, policy_rule> resources;
  std::set<std::string> lines;
  for (auto& rule : missing) {
    if (!rule.non_resource_urls.empty()) {
      lines.insert(compact_text(rule));
      continue;
    }
    auto [at, fresh] = resources.try_emplace({rule.api_groups, rule.resources, rule.resource_names}, rule);
    if (!fresh) at->second.verbs.push_back(rule.verbs.front());
  }
  for (auto& [key, rule] : resources) lines.insert(compact_text(rule));
  std::string out;
  for (auto& line : lines) out.append(out.empty() ? "" : "\n").append(line);
  return out;
}

/// How many pieces the rules have, without making them.
std::size_t count_pieces(const std::vector<policy_rule>& rules) {
  std::size_t out = 0;
  for (auto& r : rules) {
    auto names = std::max<std::size_t>(1, r.resource_names.size());
    out += r.verbs.size() * (r.api_groups.size() * r.resources.size() * names + r.non_resource_urls.size());
  }
  return out;
}

api::result<void> holds(const grant_write& w, const std::vector<policy_rule>& wanted, const authorization_view& view) {
  constexpr std::size_t pieces_max = 20'000; // A small body can stand for millions.
  if (auto n = count_pieces(wanted); n > pieces_max)
    return api::failure(api::bad_request(fmt::format(
      "the rules expand to {} individual permissions, but at most {} can be checked against the user's permissions", n,
      pieces_max)));
  auto missing = missing_rules(rules_for(w.who, w.ns, view).rules, wanted);
  if (missing.empty()) return {};
  auto why = fmt::format("user {} (groups={}) is attempting to grant RBAC permissions not currently held:\n{}",
                         api::quote_string(w.who.name), quoted_list(w.who.groups), described(missing));
  return api::failure(api::forbidden({std::string(group), std::string(w.resource)},
                                     api::string_at(w.body, {"metadata", "name"}), why));
}

bool may(const grant_write& w, std::string_view verb, std::string_view resource, std::string_view name,
         const authorization_view& view) {
  attributes wanted{.who = w.who, .verb = std::string(verb), .api_group = std::string(group),
                    .resource = std::string(resource), .ns = std::string(w.ns), .name = std::string(name)};
  return authorize(wanted, view, reasons::of_refusals).outcome == decision::allow;
}

bool is_aggregated(const api::json::object* role) {
  return role && !api::list_at(*role, {"aggregationRule", "clusterRoleSelectors"}).empty();
}

api::result<void> check_role(const grant_write& w, const authorization_view& view) {
  if (may(w, "escalate", w.resource, w.name, view)) return {};
  if (auto ok = holds(w, read_rules(w.body), view); !ok) return ok;
  // It can gather anything, and a change of it can keep others from tightening it.
  if ((!is_aggregated(&w.body) && !is_aggregated(w.old)) || holds(w, full_authority(), view)) return {};
  return api::failure(api::forbidden({std::string(group), std::string(w.resource)},
                                     api::string_at(w.body, {"metadata", "name"}),
                                     "must have cluster-admin privileges to use the aggregationRule"));
}

api::result<void> check_binding(const grant_write& w, const authorization_view& view) {
  auto kind = api::string_at(w.body, {"roleRef", "kind"}), name = api::string_at(w.body, {"roleRef", "name"});
  auto* resource = kind == "ClusterRole" ? "clusterroles" : "roles";
  if ((kind == "ClusterRole" || kind == "Role") && may(w, "bind", resource, name, view)) return {};
  auto* rules = view.roles ? view.roles->rules_of(kind, w.ns, name) : nullptr;
  if (!rules) return api::failure(api::not_found({std::string(group), resource}, name));
  return holds(w, *rules, view);
}

} // namespace

bool changes_ownership_only(const api::json::object& body, const api::json::object& old) {
  auto rest = [](api::json::object o) {
    for (auto* member : {"ownerReferences", "finalizers", "managedFields", "resourceVersion"})
      api::erase_at(o, {"metadata", member});
    return o;
  };
  return api::semantically_equal(rest(body), rest(old));
}

std::vector<policy_rule> missing_rules(const std::vector<policy_rule>& held, const std::vector<policy_rule>& wanted) {
  std::vector<policy_rule> out;
  for (auto& rule : wanted)
    for (auto& piece : pieces(rule))
      if (std::ranges::none_of(held, [&](auto& own) { return covers(own, piece); })) out.push_back(std::move(piece));
  return out;
}

api::result<void> check_escalation(const grant_write& write, const authorization_view& view) {
  if (write.who.in_group("system:masters")) return {};
  if (write.old && changes_ownership_only(write.body, *write.old)) return {};
  return write.resource.ends_with("bindings") ? check_binding(write, view) : check_role(write, view);
}

} // namespace troupe::policies::authorization
