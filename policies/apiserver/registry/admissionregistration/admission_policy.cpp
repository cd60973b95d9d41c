#include "policies/api/views/admissionregistration_v1.hpp"
#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/fields/admissionregistration_v1.hpp"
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

void set_policy_defaults(json::object& body) {
  auto& spec = api::ensure_object(body, {"spec"});
  const bool binds = string_at(body, {"kind"}).ends_with("Binding");
  if (!binds) spec.emplace("failurePolicy", "Fail");
  const std::string_view member = binds ? "matchResources" : "matchConstraints";
  if (!object_at(spec, {member})) return;
  set_match_defaults(spec[member].get_object());
  for (auto rules : {"resourceRules", "excludeResourceRules"})
    set_rule_defaults(spec[member].get_object(), rules);
}

void check_named_rules(report& out, const list_field<admissionregistrationv1::named_rule_with_operations_field>& rules,
                       bool reject_delete) {
  for (const auto& rule : rules) {
    std::set<std::string_view> names;
    for (const auto& name : rule.resource_names()) {
      check_format(out, name, is_path_segment);
      if (!names.insert(*name).second) out.duplicate(name);
    }
    check_admission_rule(out, rule, rule.document());
    for (const auto& operation : rule.operations())
      if (reject_delete && operation == "DELETE")
        out.not_supported(rules / "operations", *operation, {"*", "CONNECT", "CREATE", "UPDATE"});
  }
}

void check_resource_match(report& out, const admissionregistrationv1::match_resources_field& match, bool mutating) {
  check_match(out, match, match.document());
  check_named_rules(out, match.resource_rules(), mutating);
  check_named_rules(out, match.exclude_resource_rules(), false);
}

bool is_cel_name(std::string_view name) {
  auto is_part = [](unsigned char c) { return std::isalnum(c) || c == '_'; };
  const cel::variable alone[] = {{std::string(name), cel::dyn_type()}};
  const auto read = cel::compile(name, alone);
  return std::ranges::all_of(name, is_part) && read && read->uses(name);
}

void check_common_spec(report& out, const json::object& body, const expressions& compiled, bool mutating) {
  const auto spec = admissionregistrationv1::validating_admission_policy_field(body).spec();
  check_optional_one_of(out, spec.failure_policy(), {"Fail", "Ignore"});
  if (const auto kind = spec.param_kind())
    for (const auto& field : {kind.api_version(), kind.kind()})
      check_required(out, field);
  if (const auto match = spec.match_constraints()) {
    check_resource_match(out, match, mutating);
    if (!match.resource_rules().if_array()) out.required(match.resource_rules());
  } else {
    out.required(match);
  }
  check_match_conditions(out, spec.match_conditions(), spec.match_conditions().if_array(), compiled.of_conditions);
  std::set<std::string_view> names;
  for (const auto& variable : spec.variables()) {
    if (const auto name = variable.name(); name.empty())
      out.required(name, "name is not specified");
    else if (!is_cel_name(*name))
      out.invalid(name, "must be a valid CEL identifier");
    else if (!names.insert(*name).second)
      out.duplicate(name);
    check_expression(out, variable.expression(), compiled.variables[variable.index()].second,
                     "expression is not specified");
  }
}

void check_validating_policy(report& out, const json::object& body) {
  const admissionregistrationv1::validating_admission_policy_field policy(body);
  const auto spec = policy.spec();
  const expressions compiled(spec.document());
  check_common_spec(out, body, compiled, false);
  if (compiled.validations.empty() && compiled.annotations.empty())
    for (const auto& at : std::initializer_list<field_path>{spec.validations(), spec.audit_annotations()})
      out.required(at, "validations or auditAnnotations must contain at least one item");
  for (const auto& entry : spec.validations()) {
    check_expression(out, entry.expression(), compiled.validations[entry.index()], "expression is not specified");
    if (!compiled.messages[entry.index()].source.empty())
      check_expression(out, entry.message_expression(), compiled.messages[entry.index()]);
    const auto message = *entry.message();
    const auto last = message.find_last_not_of(" \t\r\n");
    if (!message.empty() && last == message.npos)
      out.invalid(entry.message(), "must be non-empty if specified");
    else if (message.find('\n', message.find_first_not_of(" \t\r\n")) < last)
      out.invalid(entry.message(), "must not contain line breaks");
    check_optional_one_of(out, entry.reason(), {"Forbidden", "Invalid", "RequestEntityTooLarge"});
  }
  if (compiled.annotations.size() > audit_annotations_max)
    return out.too_many(spec.audit_annotations(), compiled.annotations.size(), audit_annotations_max);
  std::set<std::string_view> keys;
  for (const auto& entry : spec.audit_annotations()) {
    const auto key = entry.key(), value = entry.value_expression();
    const auto whole = fmt::format("{}/{}", *policy.metadata().name(), *key);
    out.invalid(key, whole, is_qualified_name(whole));
    if (!keys.insert(*key).second) out.duplicate(key);
    if (compiled.annotations[entry.index()].source.size() > audit_expression_bytes_max)
      out.required(value, fmt::format("must not exceed {} bytes in length", audit_expression_bytes_max));
    check_expression(out, value, compiled.annotations[entry.index()], "valueExpression is not specified");
  }
}

void check_mutating_policy(report& out, const json::object& body) {
  const auto spec = admissionregistrationv1::mutating_admission_policy_field(body).spec();
  const expressions compiled(spec.document());
  check_common_spec(out, body, compiled, true);
  if (compiled.mutations.empty()) out.required(spec.mutations(), "mutations must contain at least one item");
  for (const auto& entry : spec.mutations()) {
    const auto type = *entry.patch_type();
    if (type != "JSONPatch" && type != "ApplyConfiguration") {
      check_one_of(out, entry.patch_type(), {"ApplyConfiguration", "JSONPatch"});
      continue;
    }
    const std::string_view own = type == "JSONPatch" ? "jsonPatch" : "applyConfiguration",
                           other = type == "JSONPatch" ? "applyConfiguration" : "jsonPatch";
    if (const auto own_at = entry / own; entry.document().contains(own))
      check_expression(out, own_at / "expression", compiled.mutations[entry.index()]);
    else
      out.required(own_at, fmt::format("must be specified when patchType is {}", type));
    if (entry.document().contains(other))
      out.invalid(entry / other, fmt::format("{{{}}}", other),
                  fmt::format("must not be specified when patchType is {}", type));
  }
  check_one_of(out, spec.reinvocation_policy(), {"IfNeeded", "Never"});
}

void check_policy_status(report& out, const json::object& body, const json::object&) {
  const auto status = admissionregistrationv1::validating_admission_policy_field(body).status();
  for (const auto& warning : status.type_checking().expression_warnings())
    for (const auto& field : {warning.warning(), warning.field_ref()})
      check_required(out, field);
  check_conditions(out, status.conditions(), status.conditions().if_array());
}

void check_parameter_reference(report& out, const admissionregistrationv1::param_ref_field& reference) {
  const auto name = reference.name();
  const auto selector = reference.selector();
  check_name_unless_empty(out, name, is_path_segment);
  check_label_selector(out, selector);
  if (!name.empty() && selector)
    for (const auto& at : std::initializer_list<field_path>{name, selector})
      out.forbidden(at, "name and selector are mutually exclusive");
  if (name.empty() && !selector) out.required(reference, "one of name or selector must be specified");
  check_one_of(out, reference.parameter_not_found_action(), {"Deny", "Allow"});
}

void check_policy_binding(report& out, const json::object& body) {
  const auto binding = admissionregistrationv1::validating_admission_policy_binding_field(body);
  const bool mutating = (*binding.kind()).starts_with("Mutating");
  const auto spec = binding.spec();
  check_required_name(out, spec.policy_name(), is_dns_subdomain);
  if (const auto reference = spec.param_ref()) check_parameter_reference(out, reference);
  if (const auto match = spec.match_resources()) check_resource_match(out, match, mutating);
  if (mutating) return;
  const auto list = spec.validation_actions();
  std::set<std::string_view> actions;
  for (const auto& action : list) {
    check_one_of(out, action, {"Audit", "Deny", "Warn"});
    if (!actions.insert(*action).second) out.duplicate(action);
  }
  if (actions.contains("Deny") && actions.contains("Warn"))
    out.invalid(list, list.raw(),
                "must not contain both Deny and Warn (repeating the same validation failure information in the API "
                "response and headers serves no purpose)");
  if (actions.empty()) out.required(list, "at least one validation action is required");
}

json::value validation_count(const row& r) { return count_at(r.body, {"spec", "validations"}); }

json::value mutation_count(const row& r) { return count_at(r.body, {"spec", "mutations"}); }

json::value bound_name(const row& r) { return json::value(string_at(r.body, {"spec", "policyName"})); }

json::value parameter_kind(const row& r) {
  const auto kind = admissionregistrationv1::validating_admission_policy(r.body).spec().param_kind();
  return json::value(kind ? fmt::format("{}/{}", kind.api_version(), kind.kind()) : "<unset>");
}

json::value parameter_reference(const row& r) {
  const auto reference = admissionregistrationv1::validating_admission_policy_binding_field(r.body).spec().param_ref();
  if (!reference) return "<unset>";
  if (const auto selector = reference.selector()) return json::value(selector_text(selector.if_object()));
  return json::value(fmt::format("{}/{}", reference.ns().value_or("*"), *reference.name()));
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
