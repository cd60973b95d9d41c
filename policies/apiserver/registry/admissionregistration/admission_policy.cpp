#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/registry/admissionregistration/admission_rules.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

using admission_policy::expressions;

constexpr std::size_t audit_annotations_max = 20, audit_expression_bytes_max = std::size_t{5} * 1024;

constexpr std::string_view rule_lists[] = {"resourceRules", "excludeResourceRules"};

void set_policy_defaults(json::object& body) {
  auto& spec = api::ensure_object(body, {"spec"});
  const bool binds = string_at(body, {"kind"}).ends_with("Binding");
  if (!binds) spec.emplace("failurePolicy", "Fail");
  const std::string_view member = binds ? "matchResources" : "matchConstraints";
  if (!object_at(spec, {member})) return;
  set_match_defaults(spec[member].get_object());
  for (auto rules : rule_lists)
    set_rule_defaults(spec[member].get_object(), rules);
}

void check_resource_match(report& out, const field_path& at, const json::object& match, bool mutating) {
  check_match(out, at, match);
  for (auto rules : rule_lists) {
    const auto list_at = at / rules;
    for (const auto& [rule_at, rule] : objects_in(list_at, array_at(match, {rules}))) {
      std::set<std::string_view> names;
      for (const auto& [name_at, name] : strings_in(rule_at, rule, "resourceNames")) {
        out.invalid(name_at, name, is_path_segment(name));
        if (!names.insert(name).second) out.duplicate(name_at, name);
      }
      check_admission_rule(out, rule_at, rule);
      for (const auto operation : strings_in(array_at(rule, {"operations"})))
        if (mutating && rules == "resourceRules" && operation == "DELETE")
          out.not_supported(list_at / "operations", operation, {"*", "CONNECT", "CREATE", "UPDATE"});
    }
  }
}

bool is_cel_name(std::string_view name) {
  auto is_part = [](unsigned char c) { return std::isalnum(c) || c == '_'; };
  const cel::variable alone[] = {{std::string(name), cel::dyn_type()}};
  const auto read = cel::compile(name, alone);
  return std::ranges::all_of(name, is_part) && read && read->uses(name);
}

void check_common_spec(report& out, const json::object& spec, const expressions& compiled, bool mutating) {
  check_optional_one_of(out, spec_at, spec, "failurePolicy", {"Fail", "Ignore"});
  const auto kind_at = spec_at / "paramKind", match_at = spec_at / "matchConstraints";
  if (auto* kind = object_at(spec, {"paramKind"}))
    for (auto* member : {"apiVersion", "kind"})
      check_required(out, kind_at, *kind, member);
  if (auto* match = object_at(spec, {"matchConstraints"})) {
    check_resource_match(out, match_at, *match, mutating);
    if (!array_at(*match, {"resourceRules"})) out.required(match_at / "resourceRules");
  } else {
    out.required(match_at);
  }
  check_match_conditions(out, spec_at / "matchConditions", array_at(spec, {"matchConditions"}), compiled.of_conditions);
  std::set<std::string_view> names;
  for (const auto& [at, variable] : objects_in(spec_at, spec, "variables")) {
    if (const auto name = string_at(variable, {"name"}); name.empty())
      out.required(at / "name", "name is not specified");
    else if (!is_cel_name(name))
      out.invalid(at / "name", name, "must be a valid CEL identifier");
    else if (!names.insert(name).second)
      out.duplicate(at / "name", name);
    check_expression(out, at / "expression", compiled.variables[at.index()].second, "expression is not specified");
  }
}

void check_validating_policy(report& out, const json::object& body) {
  auto& spec = *object_at(body, {"spec"});
  const expressions compiled(spec);
  check_common_spec(out, spec, compiled, false);
  const auto validations_at = spec_at / "validations", annotations_at = spec_at / "auditAnnotations";
  if (compiled.validations.empty() && compiled.annotations.empty())
    for (auto* at : {&validations_at, &annotations_at})
      out.required(*at, "validations or auditAnnotations must contain at least one item");
  for (const auto& [at, entry] : objects_in(validations_at, array_at(spec, {"validations"}))) {
    check_expression(out, at / "expression", compiled.validations[at.index()], "expression is not specified");
    if (!compiled.messages[at.index()].source.empty())
      check_expression(out, at / "messageExpression", compiled.messages[at.index()]);
    const auto message = string_at(entry, {"message"});
    const auto last = message.find_last_not_of(" \t\r\n");
    if (!message.empty() && last == message.npos)
      out.invalid(at / "message", message, "must be non-empty if specified");
    else if (message.find('\n', message.find_first_not_of(" \t\r\n")) < last)
      out.invalid(at / "message", message, "must not contain line breaks");
    check_optional_one_of(out, at, entry, "reason", {"Forbidden", "Invalid", "RequestEntityTooLarge"});
  }
  if (compiled.annotations.size() > audit_annotations_max)
    return out.too_many(annotations_at, compiled.annotations.size(), audit_annotations_max);
  std::set<std::string_view> keys;
  for (const auto& [at, entry] : objects_in(annotations_at, array_at(spec, {"auditAnnotations"}))) {
    const auto key = string_at(entry, {"key"});
    const auto whole = fmt::format("{}/{}", string_at(body, {"metadata", "name"}), key);
    out.invalid(at / "key", whole, is_qualified_name(whole));
    if (!keys.insert(key).second) out.duplicate(at / "key", key);
    if (compiled.annotations[at.index()].source.size() > audit_expression_bytes_max)
      out.required(at / "valueExpression",
                   fmt::format("must not exceed {} bytes in length", audit_expression_bytes_max));
    check_expression(out, at / "valueExpression", compiled.annotations[at.index()], "valueExpression is not specified");
  }
}

void check_mutating_policy(report& out, const json::object& body) {
  auto& spec = *object_at(body, {"spec"});
  const expressions compiled(spec);
  check_common_spec(out, spec, compiled, true);
  const auto mutations_at = spec_at / "mutations";
  if (compiled.mutations.empty()) out.required(mutations_at, "mutations must contain at least one item");
  for (const auto& [at, entry] : objects_in(mutations_at, array_at(spec, {"mutations"}))) {
    const auto type = string_at(entry, {"patchType"});
    if (type != "JSONPatch" && type != "ApplyConfiguration") {
      check_one_of(out, at / "patchType", type, {"ApplyConfiguration", "JSONPatch"});
      continue;
    }
    const std::string_view own = type == "JSONPatch" ? "jsonPatch" : "applyConfiguration",
                           other = type == "JSONPatch" ? "applyConfiguration" : "jsonPatch";
    if (const auto own_at = at / own; entry.contains(own))
      check_expression(out, own_at / "expression", compiled.mutations[at.index()]);
    else
      out.required(own_at, fmt::format("must be specified when patchType is {}", type));
    if (entry.contains(other))
      out.invalid(at / other, fmt::format("{{{}}}", other),
                  fmt::format("must not be specified when patchType is {}", type));
  }
  check_one_of(out, spec_at / "reinvocationPolicy", string_at(spec, {"reinvocationPolicy"}), {"IfNeeded", "Never"});
}

void check_policy_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status.typeChecking.expressionWarnings");
  for (const auto& [warning_at, warning] :
       objects_in(at, array_at(body, {"status", "typeChecking", "expressionWarnings"})))
    for (auto* member : {"warning", "fieldRef"})
      check_required(out, warning_at, warning, member);
  check_conditions(out, status_at / "conditions", array_at(body, {"status", "conditions"}));
}

void check_parameter_reference(report& out, const json::object& reference) {
  constexpr field_path at("spec.paramRef");
  const auto name = string_at(reference, {"name"});
  auto* selector = object_at(reference, {"selector"});
  if (!name.empty()) out.invalid(at / "name", name, is_path_segment(name));
  check_label_selector(out, at / "selector", selector);
  if (!name.empty() && selector)
    for (auto* member : {"name", "selector"})
      out.forbidden(at / member, "name and selector are mutually exclusive");
  if (name.empty() && !selector) out.required(at, "one of name or selector must be specified");
  check_one_of(out, at / "parameterNotFoundAction", string_at(reference, {"parameterNotFoundAction"}),
               {"Deny", "Allow"});
}

void check_policy_binding(report& out, const json::object& body) {
  const bool mutating = string_at(body, {"kind"}).starts_with("Mutating");
  auto& spec = *object_at(body, {"spec"});
  check_required_name(out, spec_at / "policyName", string_at(spec, {"policyName"}), is_dns_subdomain);
  if (auto* reference = object_at(spec, {"paramRef"})) check_parameter_reference(out, *reference);
  if (auto* match = object_at(spec, {"matchResources"}))
    check_resource_match(out, spec_at / "matchResources", *match, mutating);
  if (mutating) return;
  const auto at = spec_at / "validationActions";
  std::set<std::string_view> actions;
  for (const auto& [action_at, action] : strings_in(at, array_at(spec, {"validationActions"}))) {
    check_one_of(out, action_at, action, {"Audit", "Deny", "Warn"});
    if (!actions.insert(action).second) out.duplicate(action_at, action);
  }
  if (actions.contains("Deny") && actions.contains("Warn"))
    out.invalid(at, spec.if_contains("validationActions"),
                "must not contain both Deny and Warn (repeating the same validation failure information in the API "
                "response and headers serves no purpose)");
  if (actions.empty()) out.required(at, "at least one validation action is required");
}

json::value validation_count(const row& r) { return count_at(r.body, {"spec", "validations"}); }

json::value mutation_count(const row& r) { return count_at(r.body, {"spec", "mutations"}); }

json::value bound_name(const row& r) { return json::value(string_at(r.body, {"spec", "policyName"})); }

json::value parameter_kind(const row& r) {
  auto* kind = object_at(r.body, {"spec", "paramKind"});
  if (!kind) return "<unset>";
  return json::value(fmt::format("{}/{}", string_at(*kind, {"apiVersion"}), string_at(*kind, {"kind"})));
}

json::value parameter_reference(const row& r) {
  auto* reference = object_at(r.body, {"spec", "paramRef"});
  if (!reference) return "<unset>";
  if (auto* selector = object_at(*reference, {"selector"})) return json::value(selector_text(selector));
  return json::value(fmt::format("{}/{}", string_at(*reference, {"namespace"}, "*"), string_at(*reference, {"name"})));
}

constexpr column kind_column{"ParamKind", "string", "", 0, "Type of the parameters.", parameter_kind};

constexpr column validating_columns[] = {name_column,
                                         {"Validations", "integer", "", 0, "Number of validations.", validation_count},
                                         kind_column,
                                         age_column};

constexpr column mutating_columns[] = {
    name_column, {"Mutations", "integer", "", 0, "Number of mutations.", mutation_count}, kind_column, age_column};

constexpr column policy_binding_columns[] = {
    name_column,
    {"PolicyName", "string", "", 0, "Policy that the binding applies.", bound_name},
    {"ParamRef", "string", "", 0, "Objects that provide the parameters.", parameter_reference},
    age_column};

} // namespace

kind validating_policy_kind() {
  return {.defaults = set_policy_defaults,
          .valid = {.always = check_validating_policy,
                    .status = check_policy_status,
                    .finalizers = finalizer_rule::any_name},
          .prepare = {.update = keep_metadata_in_subresource},
          .columns = table_columns<validating_columns>};
}

kind mutating_policy_kind() {
  return {.defaults = set_policy_defaults,
          .valid = {.always = check_mutating_policy, .finalizers = finalizer_rule::any_name},
          .columns = table_columns<mutating_columns>};
}

/// Puts such a policy into effect.
kind admission_policy_binding_kind() {
  return {.defaults = set_policy_defaults,
          .valid = {.always = check_policy_binding, .finalizers = finalizer_rule::any_name},
          .columns = table_columns<policy_binding_columns>};
}

} // namespace troupe::policies::kinds
