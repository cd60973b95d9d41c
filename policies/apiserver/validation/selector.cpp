#include "policies/apiserver/validation/metadata.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <unordered_set>

namespace troupe::policies::validation {

namespace {

void check_requirement(report& out, const field_path& at, const json::object& requirement) {
  auto operation = api::string_at(requirement, {"operator"});
  auto* values = api::array_at(requirement, {"values"});
  bool has_values = values && !values->empty();
  if (operation == "In" || operation == "NotIn") {
    if (!has_values) out.required(at / "values", "must be specified when `operator` is 'In' or 'NotIn'");
  } else if (operation == "Exists" || operation == "DoesNotExist") {
    if (has_values) out.forbidden(at / "values", "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  } else {
    out.invalid(at / "operator", operation, "not a valid selector operator");
  }
  auto key = api::string_at(requirement, {"key"});
  out.invalid(at / "key", key, is_qualified_name(key));
  for (const auto& [value_at, value] : strings_in(at / "values", values))
    out.invalid(value_at, value, is_label_value(value));
}

bool reason_shaped(std::string_view reason) {
  const auto allowed = [](char c) { return text::is_alnum(c) || c == '_' || c == ',' || c == ':'; };
  return !reason.empty() && text::is_letter(reason.front()) && std::ranges::all_of(reason, allowed) &&
         reason.back() != ',' && reason.back() != ':';
}

constexpr std::size_t reason_bytes_max = 1024, message_bytes_max = 32 * 1024;

void check_condition(report& out, const field_path& at, const json::object& condition) {
  auto type = api::string_at(condition, {"type"});
  out.invalid(at / "type", type, is_qualified_name(type));
  check_supported(out, at / "status", api::string_at(condition, {"status"}), {"False", "True", "Unknown"});
  if (auto observed = api::int_at(condition, {"observedGeneration"}); observed < 0)
    out.invalid(at / "observedGeneration", observed, "must be greater than or equal to zero");
  if (api::string_at(condition, {"lastTransitionTime"}).empty()) out.required(at / "lastTransitionTime", "must be set");
  auto reason = api::string_at(condition, {"reason"});
  if (reason.empty())
    out.required(at / "reason", "must be set");
  else if (reason.size() > reason_bytes_max)
    out.too_long(at / "reason", reason_bytes_max);
  else if (!reason_shaped(reason))
    out.invalid(at / "reason", reason,
                "a condition reason must start with alphabetic character, optionally followed by a string of "
                "alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name', "
                " or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation "
                "is '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')");
  if (api::string_at(condition, {"message"}).size() > message_bytes_max)
    out.too_long(at / "message", message_bytes_max);
}

} // namespace

void check_label_selector(report& out, const field_path& at, const json::object* selector) {
  if (!selector) return;
  check_labels(out, at / "matchLabels", api::object_at(*selector, {"matchLabels"}));
  for (const auto& [requirement_at, requirement] : objects_in(at, *selector, "matchExpressions"))
    check_requirement(out, requirement_at, requirement);
}

void check_conditions(report& out, const field_path& at, const json::array* conditions) {
  std::unordered_set<std::string_view> seen;
  for (const auto& [entry, condition] : objects_in(at, conditions)) {
    auto type = api::string_at(condition, {"type"});
    if (!seen.insert(type).second) out.duplicate(entry / "type", type);
    check_condition(out, entry, condition);
  }
}

} // namespace troupe::policies::validation
