#include "policies/apiserver/custom_resources/definition_rules.hpp"
#include "policies/api/list_index.hpp"
#include "policies/apiserver/custom_resources/constraints.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/validation/webhook_client.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::custom_resources {

namespace {

using validation::field_path, validation::report, validation::spec_at;

constexpr std::size_t selectable_fields_max = 8, warning_bytes_max = 256;

void invalid_joined(report& out, const field_path& at, std::string_view value, const validation::messages& wrong,
                    std::string_view before = {}) {
  if (!wrong.empty()) out.invalid(at, value, fmt::format("{}{}", before, fmt::join(wrong, ",")));
}

void check_names(report& out, const field_path& at, const json::object& names, bool required) {
  for (std::string_view member : {"plural", "singular", "kind", "listKind"}) {
    const auto name = api::string_at(names, {member});
    const bool is_kind = member.ends_with("ind");
    const auto lower = is_kind ? text::lower(name) : std::string(name);
    if (!name.empty())
      invalid_joined(out, at / member, name, validation::is_dns_1035_label(lower),
                     is_kind ? "may have mixed case, but should otherwise match: " : "");
    else if (required)
      out.required(at / member);
  }
  if (auto kind = api::string_at(names, {"kind"}); !kind.empty() && kind == api::string_at(names, {"listKind"}))
    out.invalid(at / "listKind", kind, "kind and listKind may not be the same");
  for (auto member : {"shortNames", "categories"})
    for (const auto& [name_at, name] : validation::strings_in(at / member, api::array_at(names, {member})))
      invalid_joined(out, name_at, name, validation::is_dns_1035_label(name));
}

void check_group(report& out, const json::object& body) {
  const auto group = api::string_at(body, {"spec", "group"});
  if (group.empty()) return out.required(spec_at / "group");
  invalid_joined(out, spec_at / "group", group, validation::is_dns_subdomain(group));
  if (group.find('.') == group.npos) out.invalid(spec_at / "group", group, "should be a domain with at least one dot");
  const auto dotted = "." + std::string(group);
  if (!dotted.ends_with(".k8s.io") && !dotted.ends_with(".kubernetes.io")) return;
  constexpr std::string_view approval = "api-approved.kubernetes.io";
  constexpr field_path annotations_at("metadata.annotations");
  const auto said = api::string_at(body, {"metadata", "annotations", approval});
  auto demand = [&](std::string_view how) {
    return fmt::format(R"(protected groups must have approval annotation "{}"{}, see )"
                       "https://github.com/kubernetes/enhancements/pull/1111",
                       approval, how);
  };
  if (said.empty())
    out.required(annotations_at.key(approval), demand(""));
  else if (!said.starts_with("unapproved") && said.find("://") == said.npos)
    out.invalid(annotations_at.key(approval), said,
                demand(R"( with either a URL or a reason starting with "unapproved")"));
}

void check_columns(report& out, const field_path& at, const json::array* columns) {
  for (const auto& [one_at, column] : validation::objects_in(at, columns)) {
    auto one_of = [&](std::string_view member, std::initializer_list<std::string_view> all, bool required) {
      const auto said = api::string_at(column, {member});
      const auto demand = fmt::format("must be one of {}", fmt::join(all, ","));
      if (said.empty() && required) out.required(one_at / member, demand);
      if (!said.empty() && std::ranges::find(all, said) == all.end()) out.invalid(one_at / member, said, demand);
    };
    validation::check_required(out, validation::string_field(one_at / "name", column.if_contains("name")));
    one_of("type", {"boolean", "date", "integer", "number", "string"}, true);
    one_of("format", {"byte", "date", "date-time", "double", "float", "int32", "int64", "password"}, false);
    if (auto path = api::string_at(column, {"jsonPath"}); path.empty())
      out.required(one_at / "JSONPath");
    else if (path[0] != '.')
      out.invalid(one_at / "JSONPath", path, "must be a simple json path starting with .");
  }
}

void check_scale(report& out, const field_path& at, const json::object& scale) {
  auto below = [&](std::string_view member, std::string_view first, std::string_view second, std::string_view words) {
    const auto path = api::string_at(scale, {member});
    if (path.empty()) return first == second ? out.required(at / member) : void();
    if (path.find('[') != path.npos || !parse_member_path(path))
      out.invalid(at / member, path, "must be a json path in the dot notation");
    else if (!path.starts_with(first) && !path.starts_with(second))
      out.invalid(at / member, path, fmt::format("should be a json path under {}", words));
  };
  below("specReplicasPath", ".spec.", ".spec.", ".spec");
  below("statusReplicasPath", ".status.", ".status.", ".status");
  below("labelSelectorPath", ".spec.", ".status.", "either .spec or .status");
}

void check_selectable(report& out, const field_path& at, const json::array* fields, const structural& root) {
  std::set<std::string_view> seen;
  for (const auto& [one_at, field] : validation::objects_in(at, fields)) {
    const auto path_at = one_at / "jsonPath";
    const auto text = api::string_at(field, {"jsonPath"});
    if (text.empty()) {
      out.required(path_at);
      continue;
    }
    auto path = text.find('[') == text.npos ? parse_member_path(text, &root) : failure("array notation is not allowed");
    if (!path) {
      out.invalid(path_at, text, "is an invalid path: " + path.error().message());
      continue;
    }
    if (path->names.front() == "metadata") out.invalid(path_at, text, "must not point to fields in metadata");
    if (auto type = path->found->type;
        type != json_type::string && type != json_type::boolean && type != json_type::integer)
      out.invalid(path_at, text,
                  "must point to a field of type string, boolean or integer. Enum string fields and strings with "
                  "formats are allowed.");
    if (!seen.insert(text).second) out.duplicate(path_at, text);
  }
  if (seen.size() > selectable_fields_max) out.too_many(at, seen.size(), selectable_fields_max);
}

/// Whether all versions say the same there. Kubernetes' messages then speak of the definition as a whole.
bool is_shared(const json::array& versions, std::string_view member) {
  auto* first = api::find(versions.front(), {member});
  return std::ranges::all_of(versions, [&](auto& other) {
    auto* own = api::find(other, {member});
    return first && own && text::equal_json(*first, *own);
  });
}

/// Whether the definition had this schema before the update: what was accepted once is not judged again.
bool had_schema(const report& out, const json::object& schema) {
  auto* versions = out.before() ? api::array_at(*out.before(), {"spec", "versions"}) : nullptr;
  return versions && std::ranges::any_of(*versions, [&](auto& version) {
           auto* was = api::object_at(version, {"schema", "openAPIV3Schema"});
           return was && text::equal_json(*was, schema);
         });
}

void check_version(report& out, const json::array& versions, std::size_t index) {
  constexpr field_path versions_at("spec.versions");
  const auto at = versions_at[index];
  auto& version = versions[index];
  auto place = [&](std::string_view member, std::string_view if_shared) {
    return is_shared(versions, member) ? spec_at / if_shared : at / member;
  };
  const auto name = api::string_at(version, {"name"});
  invalid_joined(out, at / "name", name, validation::is_dns_1035_label(name));
  if (auto* warning = api::find(version, {"deprecationWarning"})) {
    if (!api::bool_at(version, {"deprecated"}))
      out.invalid(at / "deprecationWarning", warning, "can only be set for deprecated versions");
    else if (warning->as_string().size() > warning_bytes_max)
      out.invalid(at / "deprecationWarning", warning, "must be <= 256 characters long");
  }
  check_columns(out, place("additionalPrinterColumns", "additionalPrinterColumns"),
                api::array_at(version, {"additionalPrinterColumns"}));
  const auto subresources_at = place("subresources", "subresources"), holder_at = place("schema", "validation");
  if (auto* scale = api::object_at(version, {"subresources", "scale"}))
    check_scale(out, subresources_at / "scale", *scale);
  auto* schema = api::object_at(version, {"schema", "openAPIV3Schema"});
  if (!schema) return out.required(at / "schema.openAPIV3Schema");
  auto root = read_schema(*schema);
  check_selectable(out, place("selectableFields", "selectableFields"), api::array_at(version, {"selectableFields"}),
                   root);
  if (had_schema(out, *schema) || (index > 0 && is_shared(versions, "schema"))) return;
  const auto before = out.size();
  check_structure(out, holder_at / "openAPIV3Schema", root);
  if (out.size() > before) return;
  compile_rules(root);
  check_rules_and_defaults(out, holder_at / "openAPIV3Schema", root);
}

void check_versions(report& out, const json::array* versions) {
  std::set<std::string_view> names;
  std::size_t stored = 0;
  json::array shown;
  for (const auto& [at, version] : validation::objects_in(spec_at / "versions", versions)) {
    check_version(out, *versions, at.index());
    names.insert(api::string_at(version, {"name"}));
    stored += api::bool_at(version, {"storage"}) ? 1 : 0;
    shown.emplace_back(api::string_at(version, {"name"}));
  }
  if (names.size() < shown.size())
    out.invalid_shown(spec_at / "versions", json::serialize(shown), "must contain unique version names");
  if (stored != 1)
    out.invalid_shown(spec_at / "versions", json::serialize(shown),
                      "must have exactly one version marked as storage version");
}

void check_conversion(report& out, const json::object& conversion) {
  constexpr field_path at("spec.conversion");
  const auto strategy = api::string_at(conversion, {"strategy"});
  validation::check_one_of(out, at / "strategy", strategy, {"None", "Webhook"});
  auto* client = api::object_at(conversion, {"webhook", "clientConfig"});
  if (strategy != "Webhook") {
    if (client) out.forbidden(at / "webhookClientConfig", "should not be set when strategy is not set to Webhook");
    return;
  }
  if (client)
    validation::check_webhook_client(out, at / "webhookClientConfig", *client);
  else
    out.required(at / "webhookClientConfig", "required when strategy is set to Webhook");
  validation::check_review_versions(out, at / "conversionReviewVersions",
                                    api::array_at(conversion, {"webhook", "conversionReviewVersions"}));
}

void check_stored_versions(report& out, const json::object& body) {
  constexpr field_path at("status.storedVersions");
  auto* stored = api::array_at(body, {"status", "storedVersions"});
  auto* shown = api::find(body, {"status", "storedVersions"});
  if (!stored || stored->empty()) return out.invalid(at, shown, "must have at least one stored version");
  const auto listed = api::string_set(stored);
  std::set<std::string_view> known;
  for (const auto& version : validation::objects_in(api::array_at(body, {"spec", "versions"}))) {
    const auto name = *known.insert(api::string_at(version, {"name"})).first;
    if (api::bool_at(version, {"storage"}) && !listed.contains(name))
      out.invalid(at, shown, fmt::format("must have the storage version {}", name));
  }
  for (const auto& [name_at, name] : validation::strings_in(at, stored))
    if (!known.contains(name))
      out.invalid(name_at, name,
                  fmt::format("missing from spec.versions; {0} was previously a storage version, and must remain in "
                              "spec.versions until a storage migration ensures no data remains persisted in {0} and "
                              "removes {0} from status.storedVersions",
                              name));
}

} // namespace

void check_definition(report& out, const json::object& body) {
  const auto name = api::string_at(body, {"metadata", "name"});
  if (name !=
      fmt::format("{}.{}", api::string_at(body, {"spec", "names", "plural"}), api::string_at(body, {"spec", "group"})))
    out.invalid(field_path("metadata.name"), name, R"(must be spec.names.plural+"."+spec.group)");
  check_group(out, body);
  validation::check_one_of(out, spec_at / "scope", api::string_at(body, {"spec", "scope"}), {"Cluster", "Namespaced"});
  check_versions(out, api::array_at(body, {"spec", "versions"}));
  if (auto* names = api::object_at(body, {"spec", "names"})) check_names(out, spec_at / "names", *names, true);
  if (auto* conversion = api::object_at(body, {"spec", "conversion"})) check_conversion(out, *conversion);
  check_stored_versions(out, body);
  if (api::bool_at(body, {"spec", "preserveUnknownFields"}))
    out.invalid_shown(
        spec_at / "preserveUnknownFields", "true",
        "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead");
}

void check_definition_update(report& out, const json::object& body, const json::object& old) {
  // These stand in the objects and in their keys.
  auto* established = printing::condition(old, "Established");
  if (!established || api::string_at(*established, {"status"}) != "True") return;
  validation::check_immutable(out, spec_at / "scope", api::find(body, {"spec", "scope"}),
                              api::find(old, {"spec", "scope"}));
  validation::check_immutable(out, spec_at / "names.kind", api::find(body, {"spec", "names", "kind"}),
                              api::find(old, {"spec", "names", "kind"}));
}

void check_definition_status(report& out, const json::object& body, const json::object&) {
  auto* names = api::object_at(body, {"status", "acceptedNames"});
  if (!names) return;
  constexpr field_path at("status.acceptedNames");
  check_names(out, at, *names, false);
  // Another plural would lead to the objects of another type.
  if (auto plural = api::string_at(*names, {"plural"});
      !plural.empty() && plural != api::string_at(body, {"spec", "names", "plural"}))
    out.invalid(at / "plural", plural, "must be spec.names.plural");
}

namespace {

using validation::field_path, validation::report;

/// Kubernetes' limits on estimated costs: of one rule wherever it runs in an object, and of all of a schema.
constexpr double rule_cost_max = 10'000'000, schema_cost_max = 100'000'000;

std::string over_budget(std::string_view what, double cost, double limit) {
  const double factor = cost / limit;
  const auto times = factor > 100   ? "more than 100x"
                     : factor < 1.5 ? fmt::format("{:f}x", factor)
                                    : fmt::format("{:.1f}x", factor);
  return fmt::format("{} exceeds budget by factor of {} (try simplifying the rule, or adding maxItems, maxProperties, "
                     "and maxLength where arrays, maps, and strings are declared)",
                     what, times);
}

bool is_blank(std::string_view text) { return text.find_first_not_of(" \t\r\n") == text.npos; }

bool has_line_break(std::string_view text) {
  return !is_blank(text) &&
         text.find_first_of("\r\n", text.find_first_not_of(" \t\r\n")) < text.find_last_not_of(" \t\r\n");
}

void check_wording(report& out, const field_path& at, const json::object& rule, const structural& of) {
  const auto message = api::string_at(rule, {"message"}), path = api::string_at(rule, {"fieldPath"});
  if (!message.empty() && is_blank(message))
    out.invalid(at / "message", message, "must be non-empty if specified");
  else if (has_line_break(message))
    out.invalid(at / "message", message, "must not contain line breaks");
  else if (message.empty() && has_line_break(api::string_at(rule, {"rule"})))
    out.required(at / "message", "message must be specified if rule contains line breaks");
  validation::check_optional_one_of(
      out, at, rule, "reason",
      {"FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"});
  if (!parse_member_path(path, &of)) out.invalid(at / "fieldPath", path, "must be a valid path");
}

/// What the levels above tell of a level.
struct surroundings {
  std::optional<double> times = 1; ///< how often it can be in one object; none: as often as fits
  std::string untold;              ///< the list whose items have no former values; empty: it is in none
  bool in_metadata = false;

  [[nodiscard]] surroundings repeated(const bounds<std::int64_t>& count) const {
    auto out = *this;
    out.times = times && count.most ? std::optional(*times * static_cast<double>(*count.most)) : std::nullopt;
    return out;
  }
};

class declaration_check {
public:
  explicit declaration_check(report& out) : out_(out) {}
  double total_cost = 0;

  void visit(const field_path& at, const structural& of, const surroundings& around) {
    const auto rules_at = at / "x-kubernetes-validations", members_at = at / "properties";
    for (std::size_t i = 0; i < of.rules.size(); ++i)
      check_rule(rules_at[i], of.rules[i], of, around);
    if (of.default_value) check_default(at / "default", of, around);
    for (auto& member : of.properties) {
      auto inner = around;
      inner.in_metadata = around.in_metadata || (of.is_resource && member.name == "metadata");
      visit(members_at.key(member.name), member, inner);
    }
    if (of.additional) visit(at / "additionalProperties", *of.additional, around.repeated(of.property_count));
    if (!of.items) return;
    auto inner = around.repeated(of.item_count);
    if (of.list != cel::list_type::map && inner.untold.empty()) inner.untold = at.text();
    visit(at / "items", *of.items, inner);
  }

private:
  void check_cost(const field_path& at, std::string_view what, double cost) {
    total_cost += cost;
    if (cost > rule_cost_max) out_.forbidden(at, over_budget(what, cost, rule_cost_max));
  }

  void check_rule(const field_path& at, const cel_rule& rule, const structural& of, const surroundings& around) {
    const auto text = api::string_at(*rule.source, {"rule"});
    if (is_blank(text)) return out_.required(at / "rule", "rule is not specified");
    check_wording(out_, at, *rule.source, of);
    if (!rule.test) return out_.invalid(at / "rule", text, rule.test.error().message());
    const double times = around.times.value_or(static_cast<double>(most_in_a_request(of)));
    check_cost(at / "rule", "estimated rule cost", static_cast<double>(rule.test->max_cost()) * times);
    if (rule.message && !*rule.message)
      out_.invalid(at / "messageExpression", api::string_at(*rule.source, {"messageExpression"}),
                   rule.message->error().message());
    else if (rule.message)
      check_cost(at / "messageExpression", "estimated messageExpression cost",
                 static_cast<double>((*rule.message)->max_cost()));
    auto* optional = rule.source->if_contains("optionalOldSelf");
    if (!rule.test->uses("oldSelf")) {
      if (optional) out_.invalid(at / "optionalOldSelf", optional, "may not be set if oldSelf is not used in rule");
    } else if (!around.untold.empty()) {
      out_.invalid(at / "rule", text,
                   "oldSelf cannot be used on the uncorrelatable portion of the schema within " + around.untold);
    }
  }

  void check_default(const field_path& at, const structural& of, const surroundings& around) {
    auto& value = *of.default_value;
    if (!around.in_metadata && has_unknown_fields(value, of))
      return out_.invalid(at, &value, "must not have unknown fields");
    api::field_errors errors;
    const field_path top;
    check_constraints(errors, top, value, nullptr, of);
    if (errors.empty()) check_rules(errors, top, value, nullptr, of);
    for (auto& error : errors)
      out_.add_shown(error.type, error.field == "<nil>" ? at : at / error.field, error.value, error.detail);
  }

  report& out_;
};

} // namespace

void check_rules_and_defaults(report& out, const field_path& at, const structural& root) {
  declaration_check all(out);
  all.visit(at, root, {});
  if (all.total_cost > schema_cost_max)
    out.forbidden(at, over_budget("x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema",
                                  all.total_cost, schema_cost_max));
}

} // namespace troupe::policies::custom_resources
