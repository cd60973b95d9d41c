// Kubernetes' library of quantities. One is held as its canonical text with a decimal exponent.
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/quantity.hpp"

namespace troupe::policies::cel {

namespace {

value quantity_value(context& run, const api::quantity& amount) {
  // A sum keeps the form of its left side.
  const auto one = api::quantity::from_units(1, api::quantity::format::decimal_exponent);
  auto canonical = one;
  (canonical += amount) -= one;
  return run.opaque(library_type("Quantity"), canonical.text());
}

api::quantity amount_of(const value& v) {
  return v.kind == kind::int64 ? api::quantity::from_units(v.integer)
                               : api::quantity::parse(v.text()).value_or(api::quantity{});
}

value quantity_from(const call& c) {
  if (const auto amount = api::quantity::parse(c[0].text())) return quantity_value(c.run, *amount);
  static const auto form = *pattern::compile("^[+-]?[0-9.]+[eEinumkKMGTP]+[-+]?[0-9]*$");
  if (form.matches(c[0].text())) return error_value("unable to parse quantity's suffix");
  return error_value("quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'");
}

int quantity_order(const value& a, const value& b) {
  return amount_of(a) < amount_of(b) ? -1 : amount_of(a) > amount_of(b);
}
value quantity_sign(const call& c) { return int_value(quantity_order(c[0], int_value(0))); }
bool is_whole_quantity(const value& v) { return quantity_order(v, int_value(amount_of(v).value())) == 0; }

value whole_quantity(const call& c) {
  return is_whole_quantity(c[0]) ? int_value(amount_of(c[0]).value()) : error_value("cannot convert value to integer");
}

constexpr declaration quantity_table[] = {
    {"quantity(string) -> Quantity", quantity_from, pricing::scan},
    {"isQuantity(string) -> bool",
     [](const call& c) { return bool_value(api::quantity::parse(c[0].text()).has_value()); }, pricing::scan},
    {"sign(Quantity) -> int", quantity_sign},
    {"Quantity::sign() -> int", quantity_sign},
    {"Quantity::isGreaterThan(Quantity) -> bool",
     [](const call& c) { return bool_value(quantity_order(c[0], c[1]) > 0); }},
    {"Quantity::isLessThan(Quantity) -> bool",
     [](const call& c) { return bool_value(quantity_order(c[0], c[1]) < 0); }},
    {"Quantity::compareTo(Quantity) -> int", [](const call& c) { return int_value(quantity_order(c[0], c[1])); }},
    {"Quantity::isInteger() -> bool", [](const call& c) { return bool_value(is_whole_quantity(c[0])); }},
    {"Quantity::asInteger() -> int", whole_quantity},
    {"Quantity::asApproximateFloat() -> double",
     [](const call& c) { return double_value(parse_double(c[0].text()).value_or(0)); }},
    {"Quantity::add(T) -> Quantity for Quantity int",
     [](const call& c) { return quantity_value(c.run, amount_of(c[0]) += amount_of(c[1])); }},
    {"Quantity::sub(T) -> Quantity for Quantity int",
     [](const call& c) { return quantity_value(c.run, amount_of(c[0]) -= amount_of(c[1])); }},
};

} // namespace

std::span<const declaration> quantity_functions() { return quantity_table; }

} // namespace troupe::policies::cel
