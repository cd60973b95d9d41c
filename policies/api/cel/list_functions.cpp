// Kubernetes' library of lists, and cel-go's of lists and of sets.
#include "policies/api/cel/functions.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <numeric>

namespace troupe::policies::cel {

namespace {

value is_sorted_list(const call& c) {
  const auto all = elements_of(c.run, c[0]);
  for (std::size_t i = 1; i < all.size(); ++i) {
    const auto order = compare(c.run, all[i - 1], all[i]);
    if (!order) return no_overload();
    if (*order > 0) return bool_value(false);
  }
  return bool_value(true);
}

value sum_of_list(const call& c) {
  const auto all = elements_of(c.run, c[0]);
  const auto of = all.empty() ? c.chosen.types.back()->kind : all[0].kind;
  auto sum = of == kind::float64    ? double_value(0)
             : of == kind::uint64   ? uint_value(0)
             : of == kind::duration ? duration_value(0)
                                    : int_value(0);
  for (const auto& element : all) {
    if (element.kind != sum.kind) return no_overload();
    sum = add_numbers(sum, element);
    if (sum.failed()) break;
  }
  return sum;
}

value extreme_of_list(const call& c) {
  const bool largest = c.chosen.name == "max";
  if (c[0].size == 0) return error_value(largest ? "max called on empty list" : "min called on empty list");
  auto best = element_at(c.run, c[0], 0);
  for (const auto& element : elements_of(c.run, c[0])) {
    const auto order = compare(c.run, element, best);
    if (!order) return no_overload();
    if (largest ? *order > 0 : *order < 0) best = element;
  }
  return best;
}

value place_in_list(const call& c, bool last) {
  for (std::size_t i = 0; i < c[0].size; ++i) {
    const auto place = last ? c[0].size - 1 - i : i;
    if (equal(c.run, element_at(c.run, c[0], place), c[1])) return int_value(std::int64_t(place));
  }
  return int_value(-1);
}

/// A scalar is treated as a list with one element.
value includes_value(const call& c) {
  return bool_value(c[0].kind == kind::list ? list_contains(c.run, c[0], c[1]) : equal(c.run, c[0], c[1]));
}

value slice_of_list(const call& c) {
  const auto begin = c[1].integer, end = c[2].integer;
  const auto refused = [&](std::string_view why) {
    return c.run.error(fmt::format("cannot slice({}, {}), {}", begin, end, why));
  };
  if (begin < 0 || end < 0) return refused("negative indexes not supported");
  if (begin > end) return refused("start index must be less than or equal to end index");
  if (std::size_t(end) > c[0].size) return refused(fmt::format("list is length {}", c[0].size));
  std::vector<value> part;
  for (auto i = begin; i < end; ++i)
    part.push_back(element_at(c.run, c[0], std::size_t(i)));
  return c.run.list(part);
}

void flatten_into(context& run, std::vector<value>& out, const value& list, std::int64_t levels, int depth) {
  run.descend(depth);
  for (std::size_t i = 0; i < list.size; ++i) {
    const auto element = element_at(run, list, i);
    run.expect_room(out.size() * sizeof(value));
    if (element.kind == kind::list && depth < levels)
      flatten_into(run, out, element, levels, depth + 1);
    else
      out.push_back(element);
  }
}

value flattened_list(const call& c) {
  const auto levels = c.count() == 2 ? c[1].integer : 1;
  if (levels < 0) return error_value("level must be non-negative");
  std::vector<value> out;
  flatten_into(c.run, out, c[0], levels, 0);
  return c.run.list(out);
}

value range_list(const call& c) {
  const auto count = std::uint64_t(std::max<std::int64_t>(c[0].integer, 0));
  c.run.expect_room(times(count, sizeof(value)));
  std::vector<value> out;
  for (std::int64_t i = 0; i < c[0].integer; ++i)
    out.push_back(int_value(i));
  return c.run.list(out);
}

value reversed_list(const call& c) {
  auto all = elements_of(c.run, c[0]);
  std::reverse(all.begin(), all.end());
  return c.run.list(all);
}

value distinct_list(const call& c) {
  std::vector<value> out;
  for (const auto& element : elements_of(c.run, c[0]))
    if (!list_contains(c.run, {.kind = kind::list, .items = out.data(), .size = out.size()}, element))
      out.push_back(element);
  return c.run.list(out);
}

value sorted_list(const call& c) {
  const auto all = elements_of(c.run, c[0]);
  return sorted_by(c.run, all, all);
}

/// Whether an element of `parts` is in `whole`, if `found`, or is not.
bool any_element(context& run, const value& whole, const value& parts, bool found) {
  for (std::size_t i = 0; i < parts.size; ++i)
    if (list_contains(run, whole, element_at(run, parts, i)) == found) return true;
  return false;
}

value equivalent_sets(const call& c) {
  return bool_value(!any_element(c.run, c[0], c[1], false) && !any_element(c.run, c[1], c[0], false));
}

constexpr declaration list_table[] = {
    {"list<T>::isSorted() -> bool for int uint double bool duration timestamp string bytes", is_sorted_list,
     pricing::traversal},
    {"list<T>::sum() -> T for int uint double duration", sum_of_list, pricing::traversal},
    {"list<T>::min|max() -> T for int uint double bool duration timestamp string bytes", extreme_of_list,
     pricing::traversal},
    {"list<A>::indexOf(A) -> int", [](const call& c) { return place_in_list(c, false); }, pricing::traversal},
    {"list<A>::lastIndexOf(A) -> int", [](const call& c) { return place_in_list(c, true); }, pricing::traversal},
    {"dyn::includes(dyn) -> bool", includes_value, pricing::traversal},
    {"list<A>::slice(int, int) -> list<A>", slice_of_list, pricing::new_list},
    {"list<list<A>>::flatten() -> list<A>", flattened_list, pricing::flatten},
    {"list<dyn>::flatten(int) -> list<dyn>", flattened_list, pricing::flatten},
    {"lists.range(int) -> list<int>", range_list, pricing::range},
    {"list<A>::reverse() -> list<A>", reversed_list, pricing::new_list},
    {"list<A>::distinct() -> list<A>", distinct_list, pricing::sort},
    {"list<T>::sort() -> list<T> for int uint double bool duration timestamp string bytes", sorted_list, pricing::sort},
    {"sets.contains(list<A>, list<A>) -> bool",
     [](const call& c) { return bool_value(!any_element(c.run, c[0], c[1], false)); }, pricing::pairs},
    {"sets.intersects(list<A>, list<A>) -> bool",
     [](const call& c) { return bool_value(any_element(c.run, c[0], c[1], true)); }, pricing::pairs},
    {"sets.equivalent(list<A>, list<A>) -> bool", equivalent_sets, pricing::pairs_twice},
};

} // namespace

std::span<const declaration> list_functions() { return list_table; }

value sorted_by(context& run, std::span<const value> elements, std::span<const value> keys) {
  for (const auto& key : keys) {
    if (compare(run, key, key) != std::partial_ordering::equivalent)
      return error_value("list elements must be comparable");
    if (key.kind != keys[0].kind) return error_value("list elements must have the same type");
  }
  std::vector<std::size_t> order(keys.size());
  std::iota(order.begin(), order.end(), 0);
  std::sort(order.begin(), order.end(), [&](std::size_t a, std::size_t b) {
    const auto found = *compare(run, keys[a], keys[b]);
    return found == 0 ? a < b : found < 0;
  });
  std::vector<value> out;
  for (const auto place : order)
    out.push_back(elements[place]);
  return run.list(out);
}

} // namespace troupe::policies::cel
