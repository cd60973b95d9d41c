#include "policies/apiserver/defaulting/fill.hpp"

namespace troupe::policies::defaulting {

void normalize_quantity(json::value& value) {
  std::string text;
  if (auto* string = value.if_string())
    text.assign(string->data(), string->size());
  else if (value.is_number())
    text = json::serialize(value);
  else
    return;
  auto amount = api::quantity::parse(text);
  if (!amount) return;
  auto milli = amount->milli();
  constexpr auto unbounded = std::int64_t{1} << 62;
  auto thousandths = api::quantity::from_milli(milli);
  // Rounding loses the suffix family, so it is done only where it changes the amount.
  if (milli > -unbounded && milli < unbounded && thousandths != *amount)
    value = thousandths.text();
  else if (auto canonical = amount->text(); canonical != text || value.is_number())
    value = canonical;
}

void normalize_quantities(json::object& in, std::string_view name) {
  if (auto* list = object_in(in, name))
    for (auto& member : *list)
      normalize_quantity(member.value());
}

void each(json::object& in, std::string_view name, absl::FunctionRef<void(json::object&)> act) {
  if (auto* list = array_in(in, name))
    for (auto& element : *list)
      if (auto* entry = element.if_object()) act(*entry);
}

} // namespace troupe::policies::defaulting
