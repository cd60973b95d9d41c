#include "policies/apiserver/registry/admissionregistration/admission_rules.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace json = api::json;
using validation::field_path, validation::report;

constexpr std::size_t match_conditions_max = 64;

void set_match_defaults(json::object& match) {
  match.emplace("matchPolicy", "Equivalent");
  match.emplace("namespaceSelector", json::object());
  match.emplace("objectSelector", json::object());
}

void set_rule_defaults(json::object& match, std::string_view rules) {
  if (api::array_at(match, {rules}))
    for (auto& rule : match[rules].get_array())
      rule.as_object().emplace("scope", "*");
}

void check_match(report& out, const field_path& at, const json::object& match) {
  validation::check_optional_one_of(out, at, match, "matchPolicy", {"Equivalent", "Exact"});
  for (auto selector : {"namespaceSelector", "objectSelector"})
    validation::check_label_selector(out, at / selector, api::object_at(match, {selector}));
}

void check_expression(report& out, const field_path& at, const webhooks::expression& one, std::string_view if_missing) {
  if (one.source.find_first_not_of(" \t\r\n") == std::string::npos)
    out.required(at, if_missing);
  else if (!one.program)
    out.invalid(at, one.source, one.program.error().message());
}

void check_admission_rule(report& out, const field_path& at, const json::object& rule) {
  constexpr std::pair<std::string_view, std::string_view> lists[] = {{"operations", "operations"},
                                                                     {"apiGroups", "API groups"},
                                                                     {"apiVersions", "API versions"},
                                                                     {"resources", "resources"}};
  for (auto& [member, words] : lists) {
    const auto list_at = at / member;
    const std::string_view all = member == "resources" ? "*/*" : "*";
    auto* list = api::array_at(rule, {member});
    if (!list || list->empty())
      out.required(list_at);
    else if (list->size() > 1 && std::ranges::find(*list, json::value(all)) != list->end())
      out.invalid(list_at, rule.if_contains(member),
                  fmt::format("if '{}' is present, must not specify other {}", all, words));
    for (const auto& [entry_at, entry] : validation::strings_in(list_at, list)) {
      if (member == "operations")
        validation::check_one_of(out, entry_at, entry, {"*", "CONNECT", "CREATE", "DELETE", "UPDATE"});
      else if (entry.empty() && member != "apiGroups")
        out.required(entry_at);
    }
  }
  validation::check_optional_one_of(out, at, rule, "scope", {"*", "Cluster", "Namespaced"});
}

void check_match_conditions(report& out, const field_path& at, const json::array* conditions,
                            std::span<const cel::variable> variables) {
  if (conditions && conditions->size() > match_conditions_max)
    return out.too_many(at, conditions->size(), match_conditions_max);
  std::set<std::string_view> names;
  for (const auto& [one_at, condition] : validation::objects_in(at, conditions)) {
    const auto name = api::string_at(condition, {"name"}), expression = api::string_at(condition, {"expression"});
    if (name.empty())
      out.required(one_at / "name");
    else if (!names.insert(name).second)
      out.duplicate(one_at / "name", name);
    else
      out.invalid(one_at / "name", name, validation::is_qualified_name(name));
    check_expression(out, one_at / "expression",
                     webhooks::compile_expression(expression, variables, webhooks::outcome::truth));
  }
}

} // namespace troupe::policies::kinds
