#include "policies/apiserver/validation/kinds.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <set>

/// Priorities of requests to the API server.
namespace troupe::policies::validation {

namespace {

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
  bool wild = std::any_of(list->begin(), list->end(), [](const json::value& entry) {
    auto* text = entry.if_string();
    return text && *text == everything;
  });
  if (wild && list->size() > 1)
    out.invalid(at / name, rule.if_contains(name), fmt::format("if '*' is present, must not specify other {}", others));
  return !wild;
}

void check_verbs(report& out, const field_path& at, const json::object& rule) {
  if (!check_wildcard(out, at, rule, "verbs", "verbs must contain at least one value", "verbs")) return;
  auto* verbs = rule.if_contains("verbs");
  bool known = true;
  for_each_string(verbs->if_array(),
                  [&](std::size_t, std::string_view verb) { known &= contains(request_verbs, verb); });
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
  auto list = at / "namespaces";
  for_each_string(namespaces, [&](std::size_t i, std::string_view name) {
    for (auto& message : is_dns_label(name))
      out.invalid(list[i], name, "each member of this list must be '*' or a DNS-1123 label; " + message);
  });
}

void check_path_rule(report& out, const field_path& at, const json::object& rule) {
  check_verbs(out, at, rule);
  constexpr std::string_view needed = "nonResourceURLs must contain at least one value";
  if (!check_wildcard(out, at, rule, "nonResourceURLs", needed, "non-resource URLs")) return;
  auto list = at / "nonResourceURLs";
  for_each_string(api::array_at(rule, {"nonResourceURLs"}),
                  [&](std::size_t i, std::string_view path) { check_path(out, list[i], path); });
}

void check_account(report& out, const field_path& at, const json::object& account) {
  if (auto name = api::string_at(account, {"name"}); !name.empty() && name != everything)
    out.invalid(at / "name", name, is_dns_subdomain(name));
  auto space = api::string_at(account, {"namespace"});
  if (space.empty())
    out.required(at / "namespace", "must specify namespace for service account");
  else
    out.invalid(at / "namespace", space, is_dns_label(space));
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
  auto subjects_at = at / "subjects", resources_at = at / "resourceRules", paths_at = at / "nonResourceRules";
  auto *subjects = api::array_at(rule, {"subjects"}), *resources = api::array_at(rule, {"resourceRules"}),
       *paths = api::array_at(rule, {"nonResourceRules"});
  if (!subjects || subjects->empty()) out.required(subjects_at, "subjects must contain at least one value");
  if ((!resources || resources->empty()) && (!paths || paths->empty()))
    out.required(at, "at least one of resourceRules and nonResourceRules has to be non-empty");
  for_each(subjects, [&](std::size_t i, auto& one) { check_subject(out, subjects_at[i], one); });
  for_each(resources, [&](std::size_t i, auto& one) { check_resource_rule(out, resources_at[i], one); });
  for_each(paths, [&](std::size_t i, auto& one) { check_path_rule(out, paths_at[i], one); });
}

void check_share(report& out, const field_path& at, const json::object& level) {
  if (auto shares = api::int_at(level, {"nominalConcurrencyShares"}); shares < 0)
    out.invalid(at / "nominalConcurrencyShares", shares, "must be a non-negative integer");
  if (auto percent = api::int_at(level, {"lendablePercent"}); percent < 0 || percent > 100)
    out.invalid(at / "lendablePercent", percent, "must be between 0 and 100, inclusive");
}

void check_queues(report& out, const field_path& at, const json::object& queuing) {
  constexpr std::int64_t queues_max = 10'000'000, hash_bits = 60;
  auto length = api::int_at(queuing, {"queueLengthLimit"}), queues = api::int_at(queuing, {"queues"}),
       hand = api::int_at(queuing, {"handSize"});
  if (length <= 0) out.invalid(at / "queueLengthLimit", length, "must be positive");
  if (queues <= 0)
    out.invalid(at / "queues", queues, "must be positive");
  else if (queues > queues_max)
    out.invalid(at / "queues", queues, fmt::format("must not be greater than {}", queues_max));
  if (hand <= 0) return out.invalid(at / "handSize", hand, "must be positive");
  if (hand > queues)
    return out.invalid(at / "handSize", hand, fmt::format("should not be greater than queues ({})", queues));
  // A flow is dealt its queues by the bits of one hash.
  if (std::ceil(std::log2(static_cast<double>(queues)) * static_cast<double>(hand)) > hash_bits)
    out.invalid(at / "handSize", hand,
                fmt::format("required entropy bits of deckSize {} and handSize {} should not be greater than {}",
                            queues, hand, hash_bits));
}

void check_limited(report& out, const field_path& at, const json::object& level) {
  check_share(out, at, level);
  if (auto percent = api::int_at(level, {"borrowingLimitPercent"}); percent < 0)
    out.invalid(at / "borrowingLimitPercent", percent, "if specified, must be a non-negative integer");
  auto response_at = at / "limitResponse";
  auto queuing_at = response_at / "queuing";
  auto type = api::string_at(level, {"limitResponse", "type"});
  auto* queuing = api::object_at(level, {"limitResponse", "queuing"});
  check_one_of(out, response_at / "type", type, {"Queue", "Reject"});
  if (type == "Reject" && queuing)
    out.forbidden(queuing_at, "must be nil if limited.limitResponse.type is not Limited");
  if (type != "Queue") return;
  if (queuing)
    check_queues(out, queuing_at, *queuing);
  else
    out.required(queuing_at, "must not be empty if limited.limitResponse.type is Limited");
}

} // namespace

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
  auto level = api::string_at(body, {"spec", "priorityLevelConfiguration", "name"});
  if (level.empty())
    out.required(level_at, "must reference a priority level");
  else
    out.invalid(level_at, level, is_dns_subdomain(level));
  for_each(api::array_at(body, {"spec", "rules"}),
           [&](std::size_t i, const json::object& rule) { check_flow_rule(out, rules_at[i], rule); });
}

void check_priority_level(report& out, const json::object& body) {
  auto type = api::string_at(body, {"spec", "type"});
  auto *exempt = api::object_at(body, {"spec", "exempt"}), *limited = api::object_at(body, {"spec", "limited"});
  auto exempt_at = spec_at / "exempt", limited_at = spec_at / "limited";
  if ((api::string_at(body, {"metadata", "name"}) == "exempt") != (type == "Exempt"))
    out.invalid(spec_at / "type", type, "must be 'Exempt' if and only if `name` is 'exempt'");
  check_one_of(out, spec_at / "type", type, {"Exempt", "Limited"});
  if (type == "Exempt") {
    if (limited) out.forbidden(limited_at, "must be nil if the type is not Limited");
    if (exempt) check_share(out, exempt_at, *exempt);
  } else if (type == "Limited") {
    if (exempt) out.forbidden(exempt_at, "must be nil if the type is Limited");
    if (limited)
      check_limited(out, limited_at, *limited);
    else
      out.required(limited_at, "must not be empty when type is Limited");
  }
}

void check_flow_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status.conditions");
  std::set<std::string_view> seen;
  for_each(api::array_at(body, {"status", "conditions"}), [&](std::size_t i, const json::object& condition) {
    auto where = at[i];
    auto type = api::string_at(condition, {"type"});
    if (type.empty()) out.required(where / "type");
    if (!seen.insert(type).second) out.duplicate(where / "type", type);
  });
}

} // namespace troupe::policies::validation
