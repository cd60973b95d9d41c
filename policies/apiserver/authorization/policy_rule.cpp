#include "policies/apiserver/authorization/policy_rule.hpp"
#include "policies/api/label_syntax.hpp"
#include <algorithm>
#include <string_view>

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

} // namespace troupe::policies::authorization
