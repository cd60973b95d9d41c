#include "policies/api/cel/functions.hpp"

namespace troupe::policies::cel {

namespace {

bool is_zero_value(const value& v) {
  switch (v.kind) {
  case kind::null:
    return true;
  case kind::boolean:
    return !v.boolean;
  case kind::int64:
  case kind::duration:
    return v.integer == 0;
  case kind::uint64:
    return v.natural == 0;
  case kind::float64:
    return v.real == 0;
  default:
    return (v.is_text() || v.kind == kind::list || v.has_entries()) && v.size == 0;
  }
}

value end_of_list(const call& c, bool last) {
  return c[0].size == 0 ? none_value() : c.run.optional(element_at(c.run, c[0], last ? c[0].size - 1 : 0));
}

value unwrapped(const call& c) {
  std::vector<value> present;
  for (const auto& element : elements_of(c.run, c[0])) {
    if (element.kind != kind::optional) return no_overload();
    if (element.size != 0) present.push_back(*element.items);
  }
  return c.run.list(present);
}

constexpr declaration optional_table[] = {
    {"optional.of(A) -> optional<A>", [](const call& c) { return c.run.optional(c[0]); }, pricing::same},
    {"optional.ofNonZeroValue(A) -> optional<A>",
     [](const call& c) { return is_zero_value(c[0]) ? none_value() : c.run.optional(c[0]); }, pricing::same},
    {"optional.none() -> optional<A>", [](const call&) { return none_value(); }},
    {"optional<A>::hasValue() -> bool", [](const call& c) { return bool_value(c[0].size != 0); }},
    {"optional<A>::value() -> A",
     [](const call& c) { return c[0].size != 0 ? *c[0].items : error_value("optional.none() dereference"); },
     pricing::same},
    {"optional<A>::or(optional<A>) -> optional<A>", nullptr, pricing::alternative},
    {"optional<A>::orValue(A) -> A", nullptr, pricing::alternative},
    {"list<A>::first() -> optional<A>", [](const call& c) { return end_of_list(c, false); }, pricing::part},
    {"list<A>::last() -> optional<A>", [](const call& c) { return end_of_list(c, true); }, pricing::part},
    {"optional.unwrap(list<optional<A>>) -> list<A>", unwrapped, pricing::same},
    {"list<optional<A>>::unwrapOpt() -> list<A>", unwrapped, pricing::same},
};

} // namespace

std::span<const declaration> optional_functions() { return optional_table; }

} // namespace troupe::policies::cel
