#include "policies/apiserver/custom_resources/constraints.hpp"
#include "policies/apiserver/custom_resources/former_values.hpp"
#include "policies/apiserver/validation/report.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::custom_resources {

namespace {

using api::field_error_type;
using validation::field_path;

constexpr std::size_t message_bytes_max = std::size_t{5} * 1024;

/// How a rule is named where it could not be run.
std::string_view name_of(const cel_rule& rule) {
  auto message = text::trim(api::string_at(*rule.source, {"message"}));
  return message.empty() ? text::trim(api::string_at(*rule.source, {"rule"})) : message;
}

std::string place_of_failure(const cel_rule& rule, const field_path& at, const structural& of) {
  auto below = parse_member_path(api::string_at(*rule.source, {"fieldPath"}));
  if (!below || below->names.empty()) return shown_path(at);
  auto out = at.text();
  auto* level = &of;
  for (auto& name : below->names) {
    out += level && level->additional ? "[" + name + "]" : (out.empty() ? "" : ".") + name;
    level = level ? level->member(name) : nullptr;
  }
  return out;
}

/// All rules of one object, which share a budget.
class rule_run {
public:
  explicit rule_run(api::field_errors& out) : out_(out) {}

  /// `unchanged`: the value is in a list that the update leaves as it is.
  void visit(const field_path& at, const json::value& value, const json::value* before, const structural& of,
             bool unchanged) {
    if (!of.has_rules || value.is_null() || stopped_) return;
    if (before && before->is_null()) before = nullptr;
    unchanged = unchanged || (before && text::equal_json(*before, value));
    for (auto& rule : of.rules)
      if (!stopped_) run(rule, at, value, before, of, unchanged);
    if (auto* items = of.items ? value.if_array() : nullptr) {
      const former_items former(of, before);
      for (std::size_t i = 0; i < items->size(); ++i)
        visit(at[i], (*items)[i], former.of((*items)[i]), *of.items, unchanged);
    } else if (auto* members = value.if_object()) {
      for (auto& member : *members)
        if (auto* known = of.member(member.key()))
          visit(of.additional ? at.key(member.key()) : at / member.key(), member.value(),
                former_member(before, member.key()), *known, unchanged);
    }
  }

private:
  void run(const cel_rule& rule, const field_path& at, const json::value& value, const json::value* before,
           const structural& of, bool unchanged) {
    auto broken = [&](std::string why) {
      out_.push_back({field_error_type::invalid, shown_path(at),
                      validation::shown(api::string_at(*of.source, {"type"})), std::move(why)});
    };
    if (!rule.test) return broken("rule compile error: " + rule.test.error().message());
    const bool compares = rule.test->uses("oldSelf");
    if (compares ? !before && !api::bool_at(*rule.source, {"optionalOldSelf"}) : unchanged) return;
    const cel::binding bindings[] = {{"self", &value}, {"oldSelf", before}};
    const auto result = evaluate(*rule.test, bindings);
    if (stopped_)
      return broken("validation failed due to running out of cost budget, no further validation rules will be run");
    if (result.over_limit) {
      stopped_ = true;
      broken(fmt::format("'{}': no further validation rules will be run due to call cost exceeds limit for rule: {}",
                         result.error, name_of(rule)));
    } else if (result.error.starts_with("no such overload")) {
      broken(fmt::format(
          "'{}': call arguments did not match a supported operator, function or macro signature for rule: {}",
          result.error, name_of(rule)));
    } else if (!result.ok()) {
      broken(fmt::format("{} evaluating rule: {}", result.error, name_of(rule)));
    } else if (!result.is_true()) {
      failed(rule, place_of_failure(rule, at, of), value, message_of(rule, bindings));
    }
  }

  cel::result evaluate(const cel::program& expression, std::span<const cel::binding> bindings) {
    auto out = cel::evaluate(expression, bindings);
    stopped_ = out.cost > budget_;
    budget_ -= std::min(out.cost, budget_);
    return out;
  }

  /// A message that cannot be computed, or is not fit to be shown, gives way to the fixed one.
  std::string message_of(const cel_rule& rule, std::span<const cel::binding> bindings) {
    if (rule.message && *rule.message) {
      const auto result = evaluate(**rule.message, bindings);
      const auto text = text::trim(result.text().value_or(""));
      if (!text.empty() && text.size() <= message_bytes_max && text.find('\n') == text.npos) return std::string(text);
    }
    return fmt::format("{}{}", api::string_at(*rule.source, {"message"}).empty() ? "failed rule: " : "", name_of(rule));
  }

  void failed(const cel_rule& rule, std::string field, const json::value& value, std::string message) {
    const auto reason = api::string_at(*rule.source, {"reason"});
    const auto type = reason == "FieldValueForbidden"   ? field_error_type::forbidden
                      : reason == "FieldValueRequired"  ? field_error_type::required
                      : reason == "FieldValueDuplicate" ? field_error_type::duplicate
                                                        : field_error_type::invalid;
    out_.push_back({type, std::move(field), value.is_structured() ? std::string() : validation::shown(&value),
                    type == field_error_type::duplicate ? std::string() : std::move(message)});
  }

  api::field_errors& out_;
  std::uint64_t budget_ = cel::request_cost_budget;
  bool stopped_ = false;
};

bool keeps_rules_from_running(const api::field_error& error) {
  return error.type == field_error_type::not_supported || error.type == field_error_type::required ||
         error.type == field_error_type::too_long || error.type == field_error_type::too_many ||
         error.type == field_error_type::type_invalid;
}

} // namespace

void check_rules(api::field_errors& out, const field_path& at, const json::value& value, const json::value* before,
                 const structural& of) {
  if (!of.has_rules) return;
  if (std::ranges::none_of(out, keeps_rules_from_running)) return rule_run(out).visit(at, value, before, of, false);
  out.push_back({field_error_type::invalid, "<nil>", "null",
                 "some validation rules were not checked because the object was invalid; correct the existing errors "
                 "to complete validation"});
}

} // namespace troupe::policies::custom_resources
