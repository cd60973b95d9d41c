#include "policies/apiserver/custom_resources/constraints.hpp"
#include "policies/api/cel/formats.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/report.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <unordered_map>
#include <unordered_set>

namespace troupe::policies::custom_resources {

/// What the items of a list were before an update. Only those of a list of type map can be told.
class former_items {
public:
  former_items(const structural& list, const json::value* before) : list_(list) {
    auto* items = before && list.list == cel::list_type::map ? before->if_array() : nullptr;
    if (!items) return;
    for (auto& item : *items)
      by_identity_.emplace(list.identity_of(item), &item);
  }

  /// Null pointer for an item that is new, or cannot be told.
  [[nodiscard]] const json::value* of(const json::value& item) const {
    if (by_identity_.empty()) return nullptr;
    auto found = by_identity_.find(list_.identity_of(item));
    return found == by_identity_.end() ? nullptr : found->second;
  }

private:
  const structural& list_;
  std::unordered_map<std::string, const json::value*> by_identity_;
};

/// What a member was before an update; null pointer for one that is new.
[[nodiscard]] inline const json::value* former_member(const json::value* before, std::string_view key) {
  return before ? api::find(*before, {key}) : nullptr;
}

namespace {

using api::field_error_type;
using validation::field_path;

constexpr std::size_t message_bytes_max = std::size_t{5} * 1024;

/// How a rule is named where it could not be run.
std::string_view name_of(const cel_rule& rule) {
  auto message = text::trim(api::string_at(*rule.source, {"message"}));
  return message.empty() ? text::trim(api::string_at(*rule.source, {"rule"})) : message;
}

/// The path as errors show it: that of the whole object is "<nil>".
std::string shown_path(const field_path& at) {
  auto text = at.text();
  return text.empty() ? "<nil>" : text;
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
    } else if (result.lacks_overload) {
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

namespace {

/// Past so many complaints nobody reads on.
constexpr std::size_t complaints_max = 1000;

bool is_whole(const json::value& value) { return value.is_double() ? is_whole_double(value) : value.is_number(); }

bool has_type(const json::value& value, const structural& of) {
  if (of.int_or_string) return value.is_string() || is_whole(value);
  switch (of.type) {
  case json_type::object:
    return value.is_object();
  case json_type::array:
    return value.is_array();
  case json_type::string:
    return value.is_string();
  case json_type::integer:
    return is_whole(value);
  case json_type::number:
    return value.is_number();
  case json_type::boolean:
    return value.is_bool();
  case json_type::any:
    break;
  }
  return true;
}

std::string_view type_word(const json::value& value) {
  if (value.is_number()) return value.is_double() ? "number" : "integer";
  if (value.is_structured()) return value.is_object() ? "object" : "array";
  return value.is_string() ? "string" : value.is_bool() ? "boolean" : "null";
}

bool same_value(const json::value& a, const json::value& b) {
  return a.is_number() && b.is_number() && a.kind() != b.kind() ? a.to_number<double>() == b.to_number<double>()
                                                                : text::equal_json(a, b);
}

std::string shown_value(const json::value& value) {
  return value.is_double() ? fmt::format("{}", value.get_double()) : validation::shown(&value);
}

/// One value at one level of a schema.
class value_check {
public:
  value_check(api::field_errors& out, const field_path& at, const json::value& value, const json::value* before,
              const structural& of)
      : out_(out), at_(at), value_(value), before_(before), of_(of) {}

  void run() {
    if (value_.is_null() && of_.nullable) return;
    if (!has_type(value_, of_))
      return wrong_type(of_.int_or_string ? "integer,string" : api::string_at(*of_.source, {"type"}),
                        type_word(value_));
    if (value_.is_null()) return;
    check_alternatives();
    if (auto* text = value_.if_string()) check_text(*text);
    if (value_.is_number()) check_number(value_.to_number<double>());
    if (auto* items = value_.if_array()) check_items(*items);
    if (auto* members = value_.if_object()) check_members(*members);
    check_allowed();
  }

private:
  void add(field_error_type type, std::string value, const std::string& detail) {
    constexpr std::size_t text_bytes_max = 16 << 10; // A long key or a long enum is repeated in every error.
    out_.push_back({type, std::string(text::first_bytes(shown_path(at_), text_bytes_max)), std::move(value),
                    std::string(text::first_bytes(detail, text_bytes_max))});
  }
  void should(std::string value, std::string_view what) {
    add(field_error_type::invalid, std::move(value), fmt::format("{} in body should {}", at_.text(), what));
  }
  void wrong_type(std::string_view wanted, std::string_view found) {
    auto shown = validation::shown(found);
    add(field_error_type::type_invalid, shown,
        fmt::format("{} in body must be of type {}: {}", at_.text(), wanted, shown));
  }

  void check_allowed() {
    if (!of_.allowed || std::ranges::any_of(*of_.allowed, [&](auto& one) { return same_value(one, value_); })) return;
    std::vector<std::string> all;
    for (auto& one : *of_.allowed)
      all.push_back(one.is_string() ? validation::shown(&one) : validation::shown(shown_value(one)));
    add(field_error_type::not_supported, shown_value(value_),
        fmt::format("supported values: {}", fmt::join(all, ", ")));
  }

  void check_text(std::string_view text) {
    const auto characters = std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; });
    if (of_.length.most && characters > *of_.length.most)
      add(field_error_type::too_long, "",
          fmt::format("may not be more than {} byte{}", *of_.length.most, *of_.length.most == 1 ? "" : "s"));
    else if (of_.length.least && characters < *of_.length.least)
      should(shown_value(value_), fmt::format("be at least {} chars long", *of_.length.least));
    else if (of_.pattern && *of_.pattern && !(*of_.pattern)->matches(text))
      should(shown_value(value_), fmt::format("match '{}'", (*of_.pattern)->source()));
    if (!of_.format.empty() && !cel::has_format(of_.format, text)) wrong_type(of_.format, text);
  }

  void check_number(double number) {
    constexpr double int32_most = 2147483647.0, rounding = 1e-9;
    if (of_.type == json_type::integer && of_.format == "int32" && (number > int32_most || number < -int32_most - 1))
      add(field_error_type::invalid, R"("")",
          fmt::format("Checked value must be of type integer with format int32 in {}", at_.text()));
    if (of_.multiple_of && *of_.multiple_of > 0) {
      const double times = number / *of_.multiple_of;
      if (std::abs(times - std::round(times)) > rounding)
        should(shown_value(value_), fmt::format("be a multiple of {}", *of_.multiple_of));
    }
    auto beyond = [&](double limit, bool past, std::string_view flag, std::string_view word) {
      const bool exclusive = api::bool_at(*of_.source, {flag});
      if (past || exclusive)
        should(shown_value(value_), fmt::format("be {} than {}{}", word, exclusive ? "" : "or equal to ", limit));
    };
    if (auto least = of_.range.least; least && number <= *least)
      beyond(*least, number < *least, "exclusiveMinimum", "greater");
    if (auto most = of_.range.most; most && number >= *most) beyond(*most, number > *most, "exclusiveMaximum", "less");
  }

  void check_count(std::size_t size, const bounds<std::int64_t>& allowed, std::string_view of_what) {
    const auto count = static_cast<std::int64_t>(size);
    if (allowed.least && count < *allowed.least)
      should(std::to_string(count), fmt::format("have at least {} {}", *allowed.least, of_what));
    if (allowed.most && count > *allowed.most)
      add(field_error_type::too_many, std::to_string(count),
          fmt::format("must have at most {} item{}", *allowed.most, *allowed.most == 1 ? "" : "s"));
  }

  /// From before its schema forbade them: such a list can still be changed.
  [[nodiscard]] bool had_duplicates() const {
    std::unordered_set<std::string> seen;
    auto* items = before_ ? before_->if_array() : nullptr;
    return items && std::ranges::any_of(*items, [&](auto& item) { return !seen.insert(of_.identity_of(item)).second; });
  }

  void check_items(const json::array& items) {
    const former_items former(of_, before_);
    std::unordered_set<std::string> seen;
    const bool unique = of_.list != cel::list_type::atomic && !had_duplicates();
    for (std::size_t i = 0; i < items.size() && out_.size() < complaints_max; ++i) {
      if (of_.items) check_constraints(out_, at_[i], items[i], former.of(items[i]), *of_.items);
      if (!unique) continue;
      if (auto [identity, fresh] = seen.insert(of_.identity_of(items[i])); !fresh)
        out_.push_back({field_error_type::duplicate, at_[i].text(), *identity, {}});
    }
    check_count(items.size(), of_.item_count, "items");
  }

  void check_members(const json::object& members) {
    check_count(members.size(), of_.property_count, "properties");
    for (auto& member : members)
      if (auto* known = of_.member(member.key()))
        check_constraints(out_, at_ / member.key(), member.value(), former_member(before_, member.key()), *known);
    for (const auto name : validation::strings_in(of_.required))
      if (!members.contains(name)) out_.push_back({field_error_type::required, (at_ / name).text(), {}, {}});
    if (of_.is_resource && api::bool_at(*of_.source, {"x-kubernetes-embedded-resource"})) check_embedded(members);
  }

  /// An object inside of another one may lack a name.
  void check_embedded(const json::object& members) {
    api::field_errors found;
    validation::report to(found);
    for (auto name : {"apiVersion", "kind"})
      if (api::string_at(members, {name}).empty()) to.required(field_path(name), "must not be empty");
    if (auto* given = api::object_at(members, {"metadata"})) {
      auto metadata = *given;
      metadata.emplace("name", "unnamed");
      const auto where = metadata.contains("namespace") ? validation::scope::namespaced : validation::scope::cluster;
      validation::check_metadata(to, metadata, validation::is_path_segment, where,
                                 validation::finalizer_rule::any_name);
    }
    for (auto& error : found) {
      error.field = (at_ / error.field).text();
      out_.push_back(std::move(error));
    }
  }

  /// How many of the schemas hold; `nearest` gets the complaints of the one that has the fewest.
  std::size_t count_holding(const std::vector<structural>& schemas, api::field_errors& nearest) const {
    std::size_t holding = 0;
    for (auto& one : schemas) {
      api::field_errors found;
      check_constraints(found, at_, value_, nullptr, one);
      if (found.empty())
        ++holding;
      else if (nearest.empty() || found.size() < nearest.size())
        nearest = std::move(found);
    }
    return holding;
  }

  void must(std::string_view what, const api::field_errors& reasons = {}) {
    out_.push_back({field_error_type::invalid, "<nil>", R"("")", fmt::format("\"{}\" must {}", at_.text(), what)});
    out_.insert(out_.end(), reasons.begin(), reasons.end());
  }

  void check_alternatives() {
    if (api::field_errors why; !of_.any_of.empty() && count_holding(of_.any_of, why) == 0)
      must("validate at least one schema (anyOf)", why);
    if (api::field_errors why; !of_.one_of.empty()) {
      const auto holding = count_holding(of_.one_of, why);
      if (holding == 0) must("validate one and only one schema (oneOf). Found none valid", why);
      if (holding > 1)
        must(fmt::format("validate one and only one schema (oneOf). Found {} valid alternatives", holding));
    }
    if (api::field_errors why; !of_.all_of.empty()) {
      const auto holding = count_holding(of_.all_of, why);
      if (holding < of_.all_of.size())
        must(holding == 0 ? "validate all the schemas (allOf). None validated" : "validate all the schemas (allOf)",
             why);
    }
    if (api::field_errors why; of_.negated) {
      check_constraints(why, at_, value_, nullptr, *of_.negated);
      if (why.empty()) must("not validate the schema (not)");
    }
  }

  api::field_errors& out_;
  const field_path& at_;
  const json::value& value_;
  const json::value* before_;
  const structural& of_;
};

} // namespace

void check_constraints(api::field_errors& out, const field_path& at, const json::value& value,
                       const json::value* before, const structural& of) {
  if (out.size() < complaints_max && (!before || !text::equal_json(*before, value)))
    value_check(out, at, value, before, of).run();
}

} // namespace troupe::policies::custom_resources
