#include "policies/apiserver/custom_resources/constraints.hpp"
#include "policies/apiserver/custom_resources/definition_rules.hpp"
#include "policies/apiserver/custom_resources/pruning.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::custom_resources {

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
