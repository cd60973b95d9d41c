#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/api/quantity.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

constexpr std::size_t driver_characters_max = 63, pool_characters_max = 253, identifier_characters_max = 32,
                      data_bytes_max = std::size_t{10} * 1024, binding_conditions_max = 4;

void check_identifier(report& out, const field_path& at, std::string_view name) {
  if (name.size() > identifier_characters_max) out.too_long(at, identifier_characters_max);
  const bool good = !name.empty() && !text::is_digit(name.front()) &&
                    std::ranges::all_of(name, [](char c) { return c == '_' || text::is_alnum(c); });
  if (!good)
    out.invalid(at, name,
                "a valid C identifier must start with alphabetic character or '_', followed by a string of "
                "alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for "
                "validation is '[A-Za-z_][A-Za-z0-9_]*')");
}

} // namespace

void check_device_label(report& out, const field_path& at, std::string_view name) {
  check_required_name(out, at, name, is_dns_label);
}

void check_driver_name(report& out, const field_path& at, std::string_view name) {
  if (name.empty()) return out.required(at);
  if (name.size() > driver_characters_max) out.too_long(at, driver_characters_max);
  out.invalid(at, name, is_dns_subdomain(text::lower(name)));
}

void check_pool_name(report& out, const field_path& at, std::string_view name) {
  if (name.empty()) return out.required(at);
  if (name.size() > pool_characters_max) out.too_long(at, pool_characters_max);
  for (const auto part : text::split(name, '/'))
    out.invalid(at, part, is_dns_subdomain(part));
}

void check_attribute_name(report& out, const field_path& at, std::string_view name) {
  auto slash = name.find('/');
  if (slash == name.npos) return check_identifier(out, at, name);
  if (slash == 0)
    out.invalid(at, "", "the domain must not be empty");
  else
    check_driver_name(out, at, name.substr(0, slash));
  if (slash + 1 == name.size())
    out.invalid(at, "", "the name must not be empty");
  else
    check_identifier(out, at, name.substr(slash + 1));
}

void check_device_taint(report& out, const field_path& at, const json::object& taint) {
  auto key = api::string_at(taint, {"key"});
  out.invalid(at / "key", key, is_qualified_name(key));
  check_name_unless_empty(out, string_field(at / "value", taint.if_contains("value")), is_label_value);
  check_one_of(out, at / "effect", api::string_at(taint, {"effect"}), {"NoExecute", "NoSchedule", "None"});
}

void check_binding_conditions(report& out, const field_path& at, const json::object& device) {
  constexpr std::string_view names[] = {"bindingConditions", "bindingFailureConditions"};
  std::set<std::string_view> seen[2];
  for (std::size_t which = 0; which < 2; ++which) {
    auto* list = api::array_at(device, {names[which]});
    auto where = at / names[which];
    if (!fits(out, where, list, binding_conditions_max)) continue;
    for (const auto& [condition_at, condition] : strings_in(where, list)) {
      out.invalid(condition_at, condition, is_qualified_name(condition));
      if (!seen[which].insert(condition).second) out.duplicate(condition_at, condition);
      if (which == 1 && seen[0].contains(condition))
        out.invalid(condition_at, condition, "bindingFailureConditions must not overlap with bindingConditions");
    }
  }
  for (std::size_t which = 0; which < 2; ++which)
    if (seen[which].empty() && !seen[1 - which].empty())
      out.invalid(at / names[which], device.if_contains(names[which]),
                  std::string(names[which]) + " are required to use " + std::string(names[1 - which]));
}

void check_capacity_amounts(report& out, const field_path& at, api::resource_list amounts) {
  constexpr std::size_t amounts_max = 32;
  if (amounts.size() > amounts_max) return out.too_many(at, amounts.size(), amounts_max);
  for (const auto [name, amount] : amounts)
    if (amount.negative()) out.invalid(at.key(name), amount.text(), "must be greater than or equal to 0");
}

void check_driver_data(report& out, const field_path& at, const json::value* data) {
  if (!data || data->is_null())
    out.required(at);
  else if (!data->is_object())
    out.invalid(at, "<value omitted>", "must be a valid JSON object");
  else if (!out.updates() && json::serialize(*data).size() > data_bytes_max)
    out.too_long(at, data_bytes_max);
}

void check_distinct(report& out, const field_path& at, const json::array* list, std::string_view name) {
  std::set<std::string_view> seen;
  for (const auto& [entry_at, entry] : objects_in(at, list)) {
    auto own = api::string_at(entry, {name});
    if (!seen.insert(own).second) out.duplicate(entry_at, own);
  }
}

namespace {

constexpr std::size_t values_max = 10;

api::quantity amount_of(const json::value* value) {
  auto* text = value ? value->if_string() : nullptr;
  auto amount = text ? api::quantity::parse(std::string_view(*text)) : std::nullopt;
  return amount ? *amount : api::quantity();
}

void check_values(report& out, const field_path& at, const json::array& values, const api::quantity& standard,
                  const api::quantity& whole) {
  if (!fits(out, at, &values, values_max)) return;
  bool found = false;
  for (std::size_t i = 0; i < values.size(); ++i) {
    auto amount = amount_of(&values[i]);
    found |= amount == standard;
    if (amount > whole)
      out.invalid(at[i], amount.text(), fmt::format("option is larger than capacity value: {}", whole.text()));
    if (!i) continue;
    auto before = amount_of(&values[i - 1]);
    if (before > amount) out.invalid(at[i], amount.text(), "values must be sorted in ascending order");
    if (before == amount) out.duplicate(at[i], std::to_string(amount.value()));
  }
  if (!found) out.invalid(at, standard.text(), "default value is not valid according to the requestPolicy");
}

void check_range(report& out, const field_path& at, const json::object& range, const api::quantity& standard,
                 const api::quantity& whole) {
  if (absent(range, "min")) return out.required(at / "min", "required when validRange is defined");
  auto least = amount_of(range.if_contains("min")), most = amount_of(range.if_contains("max")),
       step = amount_of(range.if_contains("step"));
  bool bounded = !absent(range, "max");
  auto complain = [&](std::string_view name, const api::quantity& value, std::string_view words,
                      const api::quantity& limit) {
    out.invalid(at / name, value.text(), fmt::format("{}: {}", words, limit.text()));
  };
  if (least > whole) complain("min", least, "min is larger than capacity value", whole);
  if (standard < least) complain("min", standard, "default is less than min", least);
  if (bounded && least > most) complain("max", least, "min is larger than max", most);
  if (bounded && most > whole) complain("max", most, "max is larger than capacity value", whole);
  if (bounded && standard > most) complain("max", standard, "default is more than max", most);
  if (absent(range, "step") || step.value() <= 0) return;
  auto first_step = least;
  first_step += step;
  if (first_step > whole)
    out.invalid(at / "step", step.text(),
                fmt::format("one step {} is larger than capacity value: {}", first_step.text(), whole.text()));
  const auto is_whole = [](const api::quantity& value) { return value == api::quantity::from_units(value.value()); };
  const bool in_milli = !is_whole(least) || !is_whole(most) || !is_whole(step);
  auto check_step = [&](const api::quantity& value) {
    auto distance = value;
    distance -= least;
    if ((in_milli ? distance.milli() % step.milli() : distance.value() % step.value()) != 0)
      out.invalid(at / "step", value.text(),
                  fmt::format("value is not a multiple of a given step ({}) from ({})", step.text(), least.text()));
  };
  check_step(standard);
  if (bounded) check_step(most);
}

} // namespace

void check_device_capacity(report& out, const field_path& at, const json::object& capacity, bool shared) {
  auto* policy = api::object_at(capacity, {"requestPolicy"});
  if (!policy) return;
  auto where = at / "requestPolicy";
  if (!shared) return out.forbidden(where, "allowMultipleAllocations must be true");
  auto* values = api::array_at(*policy, {"validValues"});
  auto* range = api::object_at(*policy, {"validRange"});
  bool listed = values && !values->empty();
  if (listed && range)
    return out.forbidden(
        where,
        R"(exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time)");
  if (!listed && !range) return;
  std::string_view name = listed ? "validValues" : "validRange";
  if (absent(*policy, "default"))
    return out.required(where / "default", fmt::format("required when {} is defined", name));
  auto standard = amount_of(policy->if_contains("default")), whole = amount_of(capacity.if_contains("value"));
  if (listed)
    check_values(out, where / name, *values, standard, whole);
  else
    check_range(out, where / name, *range, standard, whole);
}

} // namespace troupe::policies::validation
