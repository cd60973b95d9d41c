#include "policies/apiserver/interface/type_check.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/apiserver/admission_policy/policy.hpp"
#include "policies/apiserver/validation/report.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::admission_policy {

namespace {

constexpr std::size_t checked_types_max = 10;

/// The types of the API as those of CEL.
class declarations {
public:
  cel::type_ptr of(const schema::type_info& declared) {
    auto& record = declared.custom ? declared.custom->fields() : declared;
    if (record.open || record.choice) return cel::dyn_type();
    // A type that contains itself finds dyn there.
    const auto [known, fresh] = made_.emplace(&record, cel::dyn_type());
    if (!fresh) return known->second;
    auto name = record.name.empty() ? fmt::format("selfType{}", made_.size()) : std::string(record.name);
    std::vector<cel::field> fields;
    for (auto& each : record.fields)
      fields.push_back({std::string(each.name), of(each.value)});
    return known->second = cel::object_type(std::move(name), std::move(fields));
  }

private:
  cel::type_ptr of(const schema::value_info& value) {
    using schema::value_kind;
    switch (value.kind) {
    case value_kind::boolean:
      return cel::bool_type();
    case value_kind::string:
      return cel::string_type();
    case value_kind::int32:
    case value_kind::int64:
      return cel::int_type();
    case value_kind::object:
      return of(*value.type);
    case value_kind::array:
      return cel::list_of(value.element ? of(*value.element) : cel::dyn_type());
    case value_kind::map:
      return cel::map_of(cel::string_type(), value.element ? of(*value.element) : cel::dyn_type());
    default:
      return cel::dyn_type();
    }
  }

  std::map<const schema::type_info*, cel::type_ptr> made_;
};

std::vector<const schema::descriptor*> named_types(const json::object& spec, const schema::registry& types) {
  std::vector<const schema::descriptor*> out;
  auto* rules = api::array_at(spec, {"matchConstraints", "resourceRules"});
  for (auto& type : types.all())
    for (const auto& rule : validation::objects_in(rules)) {
      auto names = [&](std::string_view member, const std::string& name) {
        auto* all = api::array_at(rule, {member});
        return all && std::ranges::find(*all, json::value(name)) != all->end();
      };
      if (out.size() < checked_types_max && (out.empty() || out.back() != &type) &&
          names("resources", type.resource.resource) && names("apiGroups", type.gvk.group) &&
          names("apiVersions", type.gvk.version))
        out.push_back(&type);
    }
  return out;
}

} // namespace

json::object check_types(const json::object& spec, const schema::registry& types) {
  declarations declared;
  auto* parameters = types.find(api::group_version_kind::parse(api::string_at(spec, {"paramKind", "apiVersion"}),
                                                               api::string_at(spec, {"paramKind", "kind"})));
  std::map<std::pair<std::size_t, std::string_view>, std::string> found;
  for (auto* type : named_types(spec, types)) {
    const expressions typed(spec, declared.of(*type->type),
                            parameters ? declared.of(*parameters->type) : cel::dyn_type());
    auto note = [&](std::size_t i, std::string_view member, const expression& one) {
      if (one.program || one.source.empty()) return;
      // Kubernetes omits the context "compilation failed" here.
      const auto* cause = one.program.error().cause();
      const auto& why = cause ? *cause : one.program.error();
      found[{i, member}] +=
          fmt::format("{}/{}, Kind={}: {}\n", type->gvk.group, type->gvk.version, type->gvk.kind, why);
    };
    for (std::size_t i = 0; i < typed.validations.size(); ++i) {
      note(i, "expression", typed.validations[i]);
      note(i, "messageExpression", typed.messages[i]);
    }
  }
  json::array warnings;
  for (auto& [where, text] : found)
    warnings.push_back(json::object{{"fieldRef", fmt::format("spec.validations[{}].{}", where.first, where.second)},
                                    {"warning", text}});
  return warnings.empty() ? json::object() : json::object{{"expressionWarnings", std::move(warnings)}};
}

} // namespace troupe::policies::admission_policy
