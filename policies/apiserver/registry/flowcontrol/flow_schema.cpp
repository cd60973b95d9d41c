#include "policies/api/views/flowcontrol_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/registry/flowcontrol/conditions.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void set_flow_schema(json::object& body) {
  if (auto* spec = object_in(body, "spec")) fill_zero(*spec, "matchingPrecedence", 1000);
}

constexpr std::string_view everything = "*";

constexpr std::string_view request_verbs[] = {"create", "delete", "deletecollection", "get",  "list",
                                              "patch",  "proxy",  "update",           "watch"};

/// A list that needs an entry, and in which `*` stands alone. Whether its entries are to be looked at.
bool check_wildcard(report& out, const field_path& at, const json::object& rule, std::string_view name,
                    std::string_view required, std::string_view others) {
  auto* list = api::array_at(rule, {name});
  if (!list || list->empty()) {
    out.required(at / name, required);
    return false;
  }
  const bool wild = api::string_list(*list).contains(everything);
  if (wild && list->size() > 1)
    out.invalid(at / name, rule.if_contains(name), fmt::format("if '*' is present, must not specify other {}", others));
  return !wild;
}

void check_verbs(report& out, const field_path& at, const json::object& rule) {
  if (!check_wildcard(out, at, rule, "verbs", "verbs must contain at least one value", "verbs")) return;
  auto* verbs = rule.if_contains("verbs");
  bool known = true;
  for (const auto verb : strings_in(verbs->if_array()))
    known &= contains(request_verbs, verb);
  if (known) return;
  std::string supported;
  for (auto verb : request_verbs)
    supported += (supported.empty() ? "supported values: " : ", ") + shown(verb);
  out.add_shown(api::field_error_type::not_supported, at / "verbs", shown(verbs), supported);
}

void check_path(report& out, const field_path& at, std::string_view path) {
  auto stars = std::count(path.begin(), path.end(), '*');
  if (path.empty())
    out.invalid(at, path, "must not be empty");
  else if (path.front() != '/')
    out.invalid(at, path, "must start with slash");
  else if (path.find(' ') != path.npos)
    out.invalid(at, path, "must not contain white-space");
  else if (path.find("//") != path.npos)
    out.invalid(at, path, "must not contain double slash");
  else if (stars > 1 || (stars == 1 && !path.ends_with("/*")))
    out.invalid(at, path, "wildcard can only do suffix matching");
}

void check_resource_rule(report& out, const field_path& at, const json::object& rule) {
  check_verbs(out, at, rule);
  check_wildcard(out, at, rule, "apiGroups", "resource rules must supply at least one api group", "api groups");
  check_wildcard(out, at, rule, "resources", "resource rules must supply at least one resource", "resources");
  auto* namespaces = api::array_at(rule, {"namespaces"});
  if (api::bool_at(rule, {"clusterScope"}) && (!namespaces || namespaces->empty())) return;
  constexpr std::string_view needed = "resource rules that are not cluster scoped must supply at least one namespace";
  if (!check_wildcard(out, at, rule, "namespaces", needed, "namespaces")) return;
  for (const auto& [name_at, name] : strings_in(at / "namespaces", namespaces))
    for (auto& message : is_dns_label(name))
      out.invalid(name_at, name, "each member of this list must be '*' or a DNS-1123 label; " + message);
}

void check_path_rule(report& out, const field_path& at, const json::object& rule) {
  check_verbs(out, at, rule);
  constexpr std::string_view needed = "nonResourceURLs must contain at least one value";
  if (!check_wildcard(out, at, rule, "nonResourceURLs", needed, "non-resource URLs")) return;
  for (const auto& [path_at, path] : strings_in(at, rule, "nonResourceURLs"))
    check_path(out, path_at, path);
}

void check_account(report& out, const field_path& at, const json::object& account) {
  if (auto name = api::string_at(account, {"name"}); !name.empty() && name != everything)
    out.invalid(at / "name", name, is_dns_subdomain(name));
  check_required_name(out, at / "namespace", api::string_at(account, {"namespace"}), is_dns_label,
                      "must specify namespace for service account");
}

/// The member that goes with the kind must be there, and no other.
void check_subject(report& out, const field_path& at, const json::object& subject) {
  struct choice {
    std::string_view kind, member;
  };
  constexpr choice choices[] = {{"Group", "group"}, {"ServiceAccount", "serviceAccount"}, {"User", "user"}};
  auto kind = api::string_at(subject, {"kind"});
  if (std::none_of(std::begin(choices), std::end(choices), [&](auto& c) { return c.kind == kind; }))
    return out.not_supported(at / "kind", kind, {"Group", "ServiceAccount", "User"});
  for (auto& c : choices) {
    auto where = at / c.member;
    auto* own = api::object_at(subject, {c.member});
    if (c.kind != kind) {
      if (own) out.forbidden(where, fmt::format("{} is forbidden when subject kind is not '{}'", c.member, c.kind));
      continue;
    }
    if (!own) {
      out.required(where, fmt::format("{} is required when subject kind is '{}'", c.member, c.kind));
      continue;
    }
    check_required(out, where, *own, "name");
    if (kind == "ServiceAccount") check_account(out, where, *own);
  }
}

void check_flow_rule(report& out, const field_path& at, const json::object& rule) {
  if (!has_items(rule, {"subjects"})) out.required(at / "subjects", "subjects must contain at least one value");
  if (!has_items(rule, {"resourceRules"}) && !has_items(rule, {"nonResourceRules"}))
    out.required(at, "at least one of resourceRules and nonResourceRules has to be non-empty");
  for (const auto& [subject_at, subject] : objects_in(at, rule, "subjects"))
    check_subject(out, subject_at, subject);
  for (const auto& [item_at, item] : objects_in(at, rule, "resourceRules"))
    check_resource_rule(out, item_at, item);
  for (const auto& [item_at, item] : objects_in(at, rule, "nonResourceRules"))
    check_path_rule(out, item_at, item);
}

void check_flow_schema(report& out, const json::object& body) {
  constexpr std::int64_t precedence_max = 10000;
  constexpr field_path rules_at("spec.rules"), level_at("spec.priorityLevelConfiguration.name");
  auto precedence = api::int_at(body, {"spec", "matchingPrecedence"});
  auto precedence_at = spec_at / "matchingPrecedence";
  if (precedence <= 0) out.invalid(precedence_at, precedence, "must be a positive value");
  if (precedence > precedence_max)
    out.invalid(precedence_at, precedence, fmt::format("must not be greater than {}", precedence_max));
  if (precedence == 1 && api::string_at(body, {"metadata", "name"}) != "exempt")
    out.invalid(precedence_at, precedence, "only the schema named 'exempt' may have matchingPrecedence 1");
  if (auto* method = api::object_at(body, {"spec", "distinguisherMethod"}))
    check_one_of(out, field_path("spec.distinguisherMethod.type"), api::string_at(*method, {"type"}),
                 {"ByNamespace", "ByUser"});
  check_required_name(out, level_at, api::string_at(body, {"spec", "priorityLevelConfiguration", "name"}),
                      is_dns_subdomain, "must reference a priority level");
  for (const auto& [at, rule] : objects_in(rules_at, api::array_at(body, {"spec", "rules"})))
    check_flow_rule(out, at, rule);
}

json::value dangles(const row& r) {
  auto* c = condition(r.body, "Dangling");
  return json::value(c ? string_at(*c, {"status"}) : "?");
}

constexpr column flow_columns[] = {
    name_column,
    {"PriorityLevel", "string", "", 0, "Priority level of matching requests.",
     cell([](flowcontrolv1::flow_schema flow) { return flow.spec().priority_level_configuration().name(); })},
    {"MatchingPrecedence", "string", "", 0, "The matching schema with the lowest value is used.",
     [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "matchingPrecedence"}), "0")); }},
    {"DistinguisherMethod", "string", "", 0, "How requests are grouped into flows.",
     cell([](flowcontrolv1::flow_schema flow) {
       return non_empty_or(flow.spec().distinguisher_method().type(), "<none>");
     })},
    age_column,
    {"MissingPL", "string", "", 0, "Whether the priority level is missing.", dangles},
};

} // namespace

kind flow_schema_kind() {
  return {.defaults = set_flow_schema,
          .valid = {.always = check_flow_schema, .status = check_flow_status},
          .prepare = {.update = keep_metadata_in_subresource},
          .columns = table_columns<flow_columns>};
}

} // namespace troupe::policies::kinds
