#include "policies/apiserver/authorization/role_index.hpp"
#include "policies/api/label_syntax.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <string_view>
#include <tuple>

namespace troupe::policies::authorization {

namespace {

bool covers(const std::vector<std::string>& list, std::string_view wanted) noexcept {
  return std::ranges::any_of(list, [&](auto& item) { return item == "*" || item == wanted; });
}

bool covers_resource(const std::vector<std::string>& list, const attributes& request) noexcept {
  return std::ranges::any_of(list, [&](std::string_view item) {
    if (item == "*") return true;
    // An access review can name a subresource as part of the resource, such as "pods/log".
    if (request.subresource.empty()) return item == request.resource;
    auto slash = item.find('/');
    auto resource = item.substr(0, slash);
    auto subresource = slash == item.npos ? std::string_view() : item.substr(slash + 1);
    if (subresource != request.subresource) return false;
    return resource == request.resource || resource == "*";
  });
}

bool covers_path(const std::vector<std::string>& list, std::string_view path) noexcept {
  return std::ranges::any_of(list, [&](std::string_view item) {
    return item == path || (item.ends_with('*') && path.starts_with(item.substr(0, item.find_last_not_of('*') + 1)));
  });
}

} // namespace

bool allows(const policy_rule& rule, const attributes& request) noexcept {
  if (!covers(rule.verbs, request.verb)) return false;
  if (!request.is_resource()) return covers_path(rule.non_resource_urls, request.path);
  auto& names = rule.resource_names;
  return covers(rule.api_groups, request.api_group) && covers_resource(rule.resources, request) &&
         (names.empty() || std::ranges::find(names, request.name) != names.end());
}

const std::vector<policy_rule>& full_authority() {
  static const std::vector<policy_rule> all{{{"*"}, {"*"}, {"*"}, {}, {}}, {{"*"}, {}, {}, {}, {"*"}}};
  return all;
}

std::vector<policy_rule> read_rules(const api::json::object& role) {
  std::vector<policy_rule> out;
  auto* rules = api::array_at(role, {"rules"});
  if (!rules) return out;
  out.reserve(rules->size());
  for (auto& r : *rules)
    out.push_back({api::strings_at(r, {"verbs"}), api::strings_at(r, {"apiGroups"}), api::strings_at(r, {"resources"}),
                   api::strings_at(r, {"resourceNames"}), api::strings_at(r, {"nonResourceURLs"})});
  return out;
}

std::string quoted_list(const std::vector<std::string>& list) {
  std::string out = "[";
  for (auto& item : list) {
    if (out.size() > 1) out += ' ';
    out += api::quote_string(item);
  }
  return out + ']';
}

std::string compact_text(const policy_rule& rule) {
  std::string out = "{";
  auto add = [&](std::string_view name, const std::vector<std::string>& list) {
    if (list.empty()) return;
    if (out.size() > 1) out += ", ";
    out.append(name).append(quoted_list(list));
  };
  add("APIGroups:", rule.api_groups);
  add("Resources:", rule.resources);
  add("NonResourceURLs:", rule.non_resource_urls);
  add("ResourceNames:", rule.resource_names);
  add("Verbs:", rule.verbs);
  return out + '}';
}

namespace {

std::string path_of(std::string_view ns, std::string_view name) {
  std::string out;
  out.reserve(ns.size() + name.size() + 1);
  return out.append(ns).append(1, '/').append(name);
}

/// Where the role of a binding is. A ClusterRoleBinding cannot refer to a Role; without a slash nothing is found.
std::string role_path(std::string_view kind, std::string_view ns, std::string_view name) {
  if (kind == "ClusterRole") return path_of({}, name);
  return ns.empty() || kind != "Role" ? std::string() : path_of(ns, name);
}

bool is_binding(std::string_view resource) { return resource.ends_with("bindings"); }

/// The name of the user or group that a subject stands for; empty for one that reaches nobody.
std::string reached_by(std::string_view kind, std::string_view ns, std::string_view name) {
  if (kind == "User" || kind == "Group") return std::string(name);
  if (kind != "ServiceAccount" || ns.empty()) return {};
  return fmt::format("system:serviceaccount:{}:{}", ns, name);
}

} // namespace

std::string role_index::grant::text() const {
  auto& b = *by;
  auto& s = b.subjects[subject];
  bool namespaced = !b.ns.empty(), account = s.kind == "ServiceAccount";
  return fmt::format("RBAC: allowed by {} \"{}{}{}\" of {} \"{}\" to {} \"{}{}{}\"",
                     namespaced ? "RoleBinding" : "ClusterRoleBinding", b.name, namespaced ? "/" : "", b.ns,
                     b.role_kind, b.role_name, s.kind, s.name, account ? "/" : "", s.ns);
}

void role_index::put(std::string_view resource, const api::object& object) {
  if (is_binding(resource)) return bind(object);
  auto& r = roles_[path_of(object.ns(), object.name())];
  r.present = true;
  r.rules = read_rules(object.body());
}

void role_index::erase(std::string_view resource, const api::object_key& key) {
  auto path = path_of(key.ns, key.name);
  if (is_binding(resource)) return unbind(path);
  auto found = roles_.find(path);
  if (found == roles_.end()) return;
  found->second.present = false;
  found->second.rules.clear();
  release(path, found->second);
}

void role_index::clear(std::string_view resource) {
  std::vector<api::object_key> gone;
  auto add = [&](std::string_view path) {
    auto slash = path.find('/');
    if (slash != path.npos && (slash == 0) == resource.starts_with("cluster"))
      gone.push_back({std::string(path.substr(0, slash)), std::string(path.substr(slash + 1))});
  };
  if (is_binding(resource))
    for (auto& [path, b] : bindings_) add(path);
  else
    for (auto& [path, r] : roles_) add(path);
  for (auto& key : gone) erase(resource, key);
}

void role_index::release(std::string_view path, role& r) {
  if (!r.present && r.bound == 0) roles_.erase(roles_.find(path));
}

void role_index::enter(const binding& b, std::uint32_t index) {
  auto& s = b.subjects[index];
  auto name = reached_by(s.kind, s.ns, s.name);
  if (name.empty()) return;
  auto& there = scopes_[b.ns];
  (s.kind == "Group" ? there.groups : there.users)[std::move(name)].push_back({&b, index});
}

void role_index::leave(const binding& b, const subject& s) {
  auto there = scopes_.find(b.ns);
  if (there == scopes_.end()) return;
  auto& table = s.kind == "Group" ? there->second.groups : there->second.users;
  auto found = table.find(reached_by(s.kind, s.ns, s.name));
  if (found == table.end()) return;
  std::erase_if(found->second, [&](auto& g) { return g.by == &b; });
  if (found->second.empty()) table.erase(found);
  if (there->second.users.empty() && there->second.groups.empty()) scopes_.erase(there);
}

void role_index::bind(const api::object& object) {
  auto path = path_of(object.ns(), object.name());
  unbind(path);
  auto& b = bindings_[path];
  b.ns = object.ns();
  b.name = object.name();
  b.role_kind = api::string_at(object.body(), {"roleRef", "kind"});
  b.role_name = api::string_at(object.body(), {"roleRef", "name"});
  b.to = &roles_[role_path(b.role_kind, b.ns, b.role_name)];
  ++b.to->bound;
  auto* subjects = api::array_at(object.body(), {"subjects"});
  if (!subjects) return;
  for (auto& s : *subjects) {
    subject next{std::string(api::string_at(s, {"kind"})), std::string(api::string_at(s, {"name"})), {}};
    if (next.kind == "ServiceAccount") next.ns = api::string_at(s, {"namespace"});
    // An account without a namespace is one of the binding's own.
    if (next.kind == "ServiceAccount" && next.ns.empty()) next.ns = b.ns;
    b.subjects.push_back(std::move(next));
  }
  for (std::uint32_t i = 0; i < b.subjects.size(); ++i) enter(b, i);
}

void role_index::unbind(std::string_view path) {
  auto found = bindings_.find(path);
  if (found == bindings_.end()) return;
  auto& b = found->second;
  for (auto& s : b.subjects) leave(b, s);
  --b.to->bound;
  release(role_path(b.role_kind, b.ns, b.role_name), *b.to);
  bindings_.erase(found);
}

template <class Visit> void role_index::each(const user& who, std::string_view ns, Visit visit) const {
  auto in = [&](std::string_view where) {
    auto there = scopes_.find(where);
    if (there == scopes_.end()) return true;
    auto all = [&](const by_name<std::vector<grant>>& table, std::string_view name) {
      auto found = table.find(name);
      return found == table.end() || std::ranges::all_of(found->second, visit);
    };
    return all(there->second.users, who.name) &&
           std::ranges::all_of(who.groups, [&](auto& group) { return all(there->second.groups, group); });
  };
  if (in({}) && !ns.empty()) in(ns);
}

std::optional<role_index::grant> role_index::find(const attributes& request) const {
  std::optional<grant> out;
  each(request.who, request.ns, [&](const grant& g) {
    if (std::ranges::any_of(g.by->to->rules, [&](auto& rule) { return allows(rule, request); })) out = g;
    return !out;
  });
  return out;
}

std::vector<const role_index::binding*> role_index::bindings_of(const user& who, std::string_view ns) const {
  std::vector<const binding*> out;
  each(who, ns, [&](const grant& g) {
    out.push_back(g.by);
    return true;
  });
  auto name = [](const binding* b) { return std::tie(b->ns, b->name); };
  std::ranges::sort(out, {}, name);
  auto [first, last] = std::ranges::unique(out);
  out.erase(first, last);
  return out;
}

std::vector<const policy_rule*> role_index::rules_for(const user& who, std::string_view ns) const {
  std::vector<const policy_rule*> out;
  for (auto* b : bindings_of(who, ns))
    for (auto& rule : b->to->rules) out.push_back(&rule);
  return out;
}

std::string role_index::missing_roles(const user& who, std::string_view ns) const {
  std::vector<std::string> missing;
  for (auto* b : bindings_of(who, ns)) {
    if (b->to->present) continue;
    auto text = fmt::format("{}.rbac.authorization.k8s.io \"{}\" not found",
                            b->role_kind == "Role" ? "role" : "clusterrole", b->role_name);
    if (std::ranges::find(missing, text) == missing.end()) missing.push_back(std::move(text));
  }
  if (missing.empty()) return {};
  return missing.size() == 1 ? "RBAC: " + missing.front() : fmt::format("RBAC: [{}]", fmt::join(missing, ", "));
}

const std::vector<policy_rule>* role_index::rules_of(std::string_view kind, std::string_view ns,
                                                     std::string_view name) const {
  auto found = roles_.find(role_path(kind, ns, name));
  return found == roles_.end() || !found->second.present ? nullptr : &found->second.rules;
}

bool role_index::has_binding(std::string_view ns, std::string_view name) const {
  return bindings_.contains(path_of(ns, name));
}

} // namespace troupe::policies::authorization
