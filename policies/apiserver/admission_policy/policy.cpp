#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/validation/report.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::admission_policy {

using webhooks::compile_expression, webhooks::outcome;

bool is_own_type(const api::group_resource& type) noexcept {
  return type.group == group && !type.resource.ends_with("webhookconfigurations");
}

expressions::expressions(const json::object& spec, const cel::type_ptr& object, const cel::type_ptr& parameters)
    : of_conditions(webhooks::request_variables()) {
  for (auto& each : of_conditions)
    if (each.name == "object" || each.name == "oldObject") each.type = object;
  of_conditions.push_back({"namespaceObject", cel::dyn_type()});
  if (spec.contains("paramKind")) of_conditions.push_back({"params", parameters});
  auto known = of_conditions;
  known.push_back({"variables", cel::object_type("kubernetes.variables", {})});
  for (auto& entry : validation::objects_in(api::array_at(spec, {"variables"}))) {
    auto name = "variables." + std::string(api::string_at(entry, {"name"}));
    auto made = compile_expression(api::string_at(entry, {"expression"}), known, outcome::anything);
    known.push_back(
        {name, made.program ? std::make_shared<const cel::type>(made.program->result_type()) : cel::dyn_type()});
    variables.emplace_back(std::move(name), std::move(made));
  }
  auto for_texts = known;
  std::erase_if(for_texts, [](auto& each) { return each.name.starts_with("authorizer"); });
  for (auto& entry : validation::objects_in(api::array_at(spec, {"validations"}))) {
    validations.push_back(compile_expression(api::string_at(entry, {"expression"}), known, outcome::truth));
    messages.push_back(compile_expression(api::string_at(entry, {"messageExpression"}), for_texts, outcome::text));
  }
  for (auto& entry : validation::objects_in(api::array_at(spec, {"auditAnnotations"})))
    annotations.push_back(compile_expression(api::string_at(entry, {"valueExpression"}), known, outcome::text_or_null));
  for (auto& entry : validation::objects_in(api::array_at(spec, {"mutations"}))) {
    const bool patch = api::string_at(entry, {"patchType"}) == "JSONPatch";
    const auto source = api::string_at(entry, {patch ? "jsonPatch" : "applyConfiguration", "expression"});
    mutations.push_back(compile_expression(source, known, patch ? outcome::json_patch : outcome::object));
  }
}

policy::policy(api::object_ptr stored)
    : object(std::move(stored)), spec(object->spec()), compiled(spec),
      conditions(api::array_at(spec, {"matchConditions"}), compiled.of_conditions),
      match(validation::object_or_empty(spec, {"matchConstraints"}), "resourceRules") {}

bound_policy::bound_policy(policy_ptr what, api::object_ptr by)
    : rules(std::move(what)), binding(std::move(by)),
      match(validation::object_or_empty(binding->spec(), {"matchResources"}), "resourceRules") {}

const schema::descriptor* bound_policy::wanted_version(const webhooks::subject& of,
                                                       const schema::registry& types) const {
  // A policy that refuses everything can still be taken out.
  if (is_own_type(of.type->storage) || !match.wanted_version(of, types)) return nullptr;
  return rules->match.wanted_version(of, types);
}

bool bound_policy::selects(const webhooks::subject& of, const api::object* object, const api::object* old,
                           const api::object* home) const {
  return rules->match.selects(of, object, old, home) && match.selects(of, object, old, home);
}

std::vector<bound_policy_ptr> bind_policies(const api::object_table& policies, const api::object_table& bindings,
                                            const std::vector<bound_policy_ptr>& before) {
  std::map<const api::object*, policy_ptr> compiled;
  for (auto& each : before)
    compiled[each->rules->object.get()] = each->rules;
  std::vector<bound_policy_ptr> out;
  for (auto& binding : bindings) {
    auto named = policies.find({"", std::string(api::string_at(binding->spec(), {"policyName"}))});
    if (!named) continue;
    auto& rules = compiled[named.get()];
    if (!rules) rules = std::make_shared<const policy>(named);
    out.push_back(std::make_shared<const bound_policy>(rules, binding));
  }
  std::ranges::stable_sort(out, {}, [](auto& each) { return each->rules->object->name(); });
  return out;
}

namespace {

api::group_version_kind kind_of_parameters(const json::object& policy_spec) {
  return api::group_version_kind::parse(api::string_at(policy_spec, {"paramKind", "apiVersion"}),
                                        api::string_at(policy_spec, {"paramKind", "kind"}));
}

} // namespace

error_or<parameter_query> parameter_query_of(const bound_policy& bound, const schema::registry& types,
                                             std::string_view ns) {
  auto* reference = api::object_at(bound.binding->spec(), {"paramRef"});
  if (!reference || !bound.rules->spec.contains("paramKind")) return parameter_query{};
  const auto kind = kind_of_parameters(bound.rules->spec);
  parameter_query out{types.find(kind), std::string(api::string_at(*reference, {"namespace"})),
                      std::string(api::string_at(*reference, {"name"}))};
  if (!out.type || !out.type->stored())
    return failure(fmt::format("failed to find resource referenced by paramKind: '{}/{}, Kind={}'", kind.group,
                               kind.version, kind.kind));
  if (!out.type->namespaced) {
    if (out.ns.empty()) return out;
    return failure("paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
  }
  if (out.ns.empty()) out.ns = ns;
  if (!out.ns.empty()) return out;
  return failure("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources");
}

error_or<std::vector<api::object_ptr>> choose_parameters(const bound_policy& bound,
                                                         std::vector<api::object_ptr> found) {
  auto& spec = bound.binding->spec();
  if (auto* document = api::object_at(spec, {"paramRef", "selector"})) {
    const auto selector = api::label_selector::from_document(document);
    if (!selector) return tl::unexpected(selector.error().message);
    std::erase_if(found, [&](auto& each) { return !selector->matches(each->labels()); });
  }
  if (found.empty() && api::string_at(spec, {"paramRef", "parameterNotFoundAction"}) == "Deny")
    return failure("no params found for policy binding with `Deny` parameterNotFoundAction");
  return found;
}

std::optional<authorization::attributes> right_to_refer(const json::object& written, const api::object* bound_to,
                                                        const schema::registry& types) {
  auto* reference = api::object_at(written, {"spec", "paramRef"});
  if (!reference && !api::find(written, {"spec", "paramKind"})) return std::nullopt;
  authorization::attributes out{.verb = "get", .api_group = "*", .resource = "*", .name = "*"};
  auto* spec = !reference ? api::object_at(written, {"spec"}) : bound_to ? &bound_to->spec() : nullptr;
  if (spec && spec->contains("paramKind")) {
    const auto kind = kind_of_parameters(*spec);
    out.api_group = kind.group;
    if (auto* type = types.find(kind)) out.resource = type->resource.resource;
  }
  if (!reference) return out;
  out.ns = api::string_at(*reference, {"namespace"});
  out.name = api::string_at(*reference, {"name"});
  if (out.name.empty()) out.verb = "list";
  return out;
}

} // namespace troupe::policies::admission_policy
