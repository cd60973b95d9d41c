#include "policies/api/views/flowcontrol_v1.hpp"
#include "policies/apiserver/fields/flowcontrol_v1.hpp"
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
bool check_wildcard(report& out, const list_field<string_field>& list, std::string_view required,
                    std::string_view others) {
  if (list.empty()) out.required(list, required);
  const bool wild = api::string_list(list.raw()).contains(everything);
  if (wild && list.size() > 1)
    out.invalid(list, list.raw(), fmt::format("if '*' is present, must not specify other {}", others));
  return !list.empty() && !wild;
}

void check_verbs(report& out, const list_field<string_field>& verbs) {
  if (!check_wildcard(out, verbs, "verbs must contain at least one value", "verbs")) return;
  bool known = true;
  for (const auto& verb : verbs)
    known &= contains(request_verbs, *verb);
  if (known) return;
  std::string supported;
  for (auto verb : request_verbs)
    supported += (supported.empty() ? "supported values: " : ", ") + shown(verb);
  out.add_shown(api::field_error_type::not_supported, verbs, shown(verbs.raw()), supported);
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

void check_resource_rule(report& out, const flowcontrolv1::resource_policy_rule_field& rule) {
  check_verbs(out, rule.verbs());
  check_wildcard(out, rule.api_groups(), "resource rules must supply at least one api group", "api groups");
  check_wildcard(out, rule.resources(), "resource rules must supply at least one resource", "resources");
  if (*rule.cluster_scope() && rule.namespaces().empty()) return;
  constexpr std::string_view needed = "resource rules that are not cluster scoped must supply at least one namespace";
  if (!check_wildcard(out, rule.namespaces(), needed, "namespaces")) return;
  for (const auto& name : rule.namespaces())
    for (const auto& message : is_dns_label(*name))
      out.invalid(name, "each member of this list must be '*' or a DNS-1123 label; " + message);
}

void check_path_rule(report& out, const flowcontrolv1::non_resource_policy_rule_field& rule) {
  check_verbs(out, rule.verbs());
  const auto urls = rule.non_resource_urls();
  if (!check_wildcard(out, urls, "nonResourceURLs must contain at least one value", "non-resource URLs")) return;
  for (const auto& url : urls)
    check_path(out, url, *url);
}

/// The member that goes with the kind must be there, and no other.
void check_subject(report& out, const flowcontrolv1::subject_field& subject) {
  const auto kind = subject.kind();
  if (kind != "Group" && kind != "ServiceAccount" && kind != "User")
    return out.not_supported(kind, *kind, {"Group", "ServiceAccount", "User"});
  const auto check_member = [&](const auto& member, std::string_view name, std::string_view own_kind) {
    if (kind != own_kind) {
      if (member) out.forbidden(member, fmt::format("{} is forbidden when subject kind is not '{}'", name, own_kind));
    } else if (member) {
      check_required(out, member.name());
    } else {
      out.required(member, fmt::format("{} is required when subject kind is '{}'", name, own_kind));
    }
  };
  check_member(subject.group(), "group", "Group");
  check_member(subject.service_account(), "serviceAccount", "ServiceAccount");
  if (const auto account = subject.service_account(); account && kind == "ServiceAccount") {
    if (account.name() != everything) check_name_unless_empty(out, account.name(), is_dns_subdomain);
    check_required_name(out, account.ns(), is_dns_label, "must specify namespace for service account");
  }
  check_member(subject.user(), "user", "User");
}

void check_flow_rule(report& out, const flowcontrolv1::policy_rules_with_subjects_field& rule) {
  if (rule.subjects().empty()) out.required(rule.subjects(), "subjects must contain at least one value");
  if (rule.resource_rules().empty() && rule.non_resource_rules().empty())
    out.required(rule, "at least one of resourceRules and nonResourceRules has to be non-empty");
  for (const auto& subject : rule.subjects())
    check_subject(out, subject);
  for (const auto& item : rule.resource_rules())
    check_resource_rule(out, item);
  for (const auto& item : rule.non_resource_rules())
    check_path_rule(out, item);
}

void check_flow_schema(report& out, const json::object& body) {
  constexpr std::int64_t precedence_max = 10000;
  const auto spec = flowcontrolv1::flow_schema_field(body).spec();
  const auto precedence = spec.matching_precedence();
  if (*precedence <= 0) out.invalid(precedence, "must be a positive value");
  if (*precedence > precedence_max) out.invalid(precedence, fmt::format("must not be greater than {}", precedence_max));
  if (precedence == 1 && flowcontrolv1::flow_schema(body).name() != "exempt")
    out.invalid(precedence, "only the schema named 'exempt' may have matchingPrecedence 1");
  if (const auto method = spec.distinguisher_method()) check_one_of(out, method.type(), {"ByNamespace", "ByUser"});
  check_required_name(out, spec.priority_level_configuration().name(), is_dns_subdomain,
                      "must reference a priority level");
  for (const auto& rule : spec.rules())
    check_flow_rule(out, rule);
}

json::value dangles(const row& r) {
  auto* c = condition(r.body, "Dangling");
  return json::value(c ? flowcontrolv1::flow_schema_condition(c).status() : "?");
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
