#include "policies/apiserver/admission_policy/parameters.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission_policy {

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
