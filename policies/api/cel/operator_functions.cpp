#include "policies/api/cel/device_selector.hpp"
#include "policies/api/cel/functions.hpp"
#include <cmath>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

value overflow_of(const value& operand) {
  return error_value(operand.kind == kind::uint64 ? "unsigned integer overflow" : "integer overflow");
}

value subtract_numbers(const call& c) {
  auto out = c[0];
  if (out.kind == kind::float64) return double_value(c[0].real - c[1].real);
  const bool overflow = out.kind == kind::uint64 ? __builtin_sub_overflow(c[0].natural, c[1].natural, &out.natural)
                                                 : __builtin_sub_overflow(c[0].integer, c[1].integer, &out.integer);
  return overflow ? overflow_of(out) : out;
}

value multiply_numbers(const call& c) {
  auto out = c[0];
  if (out.kind == kind::float64) return double_value(c[0].real * c[1].real);
  const bool overflow = out.kind == kind::uint64 ? __builtin_mul_overflow(c[0].natural, c[1].natural, &out.natural)
                                                 : __builtin_mul_overflow(c[0].integer, c[1].integer, &out.integer);
  return overflow ? overflow_of(out) : out;
}

value divide_numbers(const value& a, const value& b, bool remainder) {
  if (a.kind == kind::float64) return double_value(a.real / b.real);
  if (a.kind == kind::uint64 ? b.natural == 0 : b.integer == 0)
    return error_value(remainder ? "modulus by zero" : "division by zero");
  if (a.kind == kind::uint64) return uint_value(remainder ? a.natural % b.natural : a.natural / b.natural);
  if (a.integer == INT64_MIN && b.integer == -1) return overflow_of(a);
  return int_value(remainder ? a.integer % b.integer : a.integer / b.integer);
}

value negate_number(const call& c) {
  if (c[0].kind == kind::float64) return double_value(-c[0].real);
  return c[0].integer == INT64_MIN ? overflow_of(c[0]) : int_value(-c[0].integer);
}

/// Implements <, <=, > and >=.
value ordered(const call& c) {
  const auto order = compare(c.run, c[0], c[1]).value();
  if (order == std::partial_ordering::unordered) return error_value("NaN values cannot be ordered");
  if (order == 0) return bool_value(c.chosen.name.ends_with("=_"));
  return bool_value(c.chosen.name.starts_with(order < 0 ? "_<" : "_>"));
}
value size_value(const call& c) { return int_value(std::int64_t(size_of(c.run, c[0]))); }
value index_value(const call& c) { return index_into(c.run, c[0], c[1], false); }
value optional_index(const call& c) { return index_into(c.run, c[0], c[1], true); }
value joined_texts(const call& c) { return c.run.text(std::string(c[0].text()).append(c[1].text()), c[0].kind); }

value index_list(context& run, const value& list, const value& key, bool optionally) {
  if (!key.is_number() || (key.kind == kind::float64 && std::trunc(key.real) != key.real))
    return run.error(fmt::format("unsupported index type '{}' in list", type_name(key)));
  const double place = key.kind == kind::float64 ? key.real
                       : key.kind == kind::int64 ? double(key.integer)
                                                 : double(key.natural);
  if (place < 0 || place >= double(list.size))
    return optionally ? none_value() : run.error("index out of bounds: " + scalar_text(key));
  const auto element = element_at(run, list, std::size_t(place));
  return optionally ? run.optional(element) : element;
}

constexpr declaration operator_table[] = {
    {"_?_:_(bool, A, A) -> A", nullptr},
    {"!_(bool) -> bool", [](const call& c) { return bool_value(!c[0].boolean); }},
    {"-_(T) -> T for int double", negate_number},
    {"_==_(A, A) -> bool", [](const call& c) { return bool_value(equal(c.run, c[0], c[1])); }, pricing::comparison},
    {"_!=_(A, A) -> bool", [](const call& c) { return bool_value(!equal(c.run, c[0], c[1])); }, pricing::comparison},
    {"_+_(T, T) -> T for int uint double duration", [](const call& c) { return add_numbers(c[0], c[1]); }},
    {"_+_(T, T) -> T for string bytes", joined_texts, pricing::join_texts},
    {"_+_(list<A>, list<A>) -> list<A>", [](const call& c) { return concatenate(c.run, c[0], c[1]); },
     pricing::join_lists},
    {"_-_(T, T) -> T for int uint double duration", subtract_numbers},
    {"_*_(T, T) -> T for int uint double", multiply_numbers},
    {"_/_(T, T) -> T for int uint double", [](const call& c) { return divide_numbers(c[0], c[1], false); }},
    {"_%_(T, T) -> T for int uint", [](const call& c) { return divide_numbers(c[0], c[1], true); }},
    {"_[_](list<A>, int) -> A", index_value, pricing::part},
    {"_[_](map<A, B>, A) -> B", index_value, pricing::part},
    {"_[_](optional<list<A>>, int) -> optional<A>", index_value, pricing::part},
    {"_[_](optional<map<A, B>>, A) -> optional<B>", index_value, pricing::part},
    {"_[?_](list<A>, int) -> optional<A>", optional_index, pricing::part},
    {"_[?_](map<A, B>, A) -> optional<B>", optional_index, pricing::part},
    {"_[?_](optional<list<A>>, int) -> optional<A>", optional_index, pricing::part},
    {"_[?_](optional<map<A, B>>, A) -> optional<B>", optional_index, pricing::part},
    {"@in(A, list<A>) -> bool", [](const call& c) { return bool_value(list_contains(c.run, c[1], c[0])); },
     pricing::membership},
    {"@in(A, map<A, B>) -> bool", [](const call& c) { return bool_value(look_up(c.run, c[1], c[0]).has_value()); }},
    {"size(T) -> int for string bytes", size_value},
    {"size(list<A>) -> int", size_value},
    {"size(map<A, B>) -> int", size_value},
    {"T::size() -> int for string bytes", size_value},
    {"list<A>::size() -> int", size_value},
    {"map<A, B>::size() -> int", size_value},
    {"_<_|_<=_|_>_|_>=_(int, T) -> bool for int uint double", ordered},
    {"_<_|_<=_|_>_|_>=_(uint, T) -> bool for int uint double", ordered},
    {"_<_|_<=_|_>_|_>=_(double, T) -> bool for int uint double", ordered},
    {"_<_|_<=_|_>_|_>=_(T, T) -> bool for bool timestamp duration", ordered},
    {"_<_|_<=_|_>_|_>=_(T, T) -> bool for string bytes", ordered, pricing::comparison},
};

} // namespace

std::span<const declaration> operator_functions() { return operator_table; }

value add_numbers(const value& a, const value& b) {
  auto out = a;
  if (a.kind == kind::float64) return double_value(a.real + b.real);
  const bool overflow = a.kind == kind::uint64 ? __builtin_add_overflow(a.natural, b.natural, &out.natural)
                                               : __builtin_add_overflow(a.integer, b.integer, &out.integer);
  return overflow ? overflow_of(a) : out;
}

value index_into(context& run, const value& container, const value& key, bool optionally) {
  if (container.kind == kind::optional)
    return container.size == 0 ? container : index_into(run, *container.items, key, true);
  if (container.kind == kind::list) return index_list(run, container, key, optionally);
  if (!container.has_entries()) return no_overload();
  auto found = look_up(run, container, key);
  if (!found && has_all_domains(container)) found = run.map({});
  if (optionally) return found ? run.optional(*found) : none_value();
  return found ? *found : run.error("no such key: " + scalar_text(key));
}

} // namespace troupe::policies::cel
