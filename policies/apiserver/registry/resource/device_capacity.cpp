#include "policies/api/quantity.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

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
