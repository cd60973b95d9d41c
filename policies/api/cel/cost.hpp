#pragma once
#include "policies/api/cel/type.hpp"

namespace troupe::policies::cel {

/// How the cost of a call, and the size of its result, follow from the sizes of its arguments.
enum class pricing : std::uint8_t {
  unit,
  same,        ///< 1; the result is as large as the first argument
  part,        ///< 1; the result is an element of the first argument
  short_text,  ///< 1; the result is a number or the like as text
  alternative, ///< `or` and `orValue`, which evaluate their second argument only if they need it
  scan,        ///< reads its first argument
  scan_twice,
  encode, ///< as `scan`; the result is up to four times as large
  quote,  ///< as `scan`; the result is up to twice as large
  format,
  affix,
  comparison,
  join_texts,
  join_lists,
  membership,
  substring_search,
  regex,
  traversal,
  replace,
  split,
  join,
  pairs, ///< each element of one list with each of the other
  pairs_twice,
  new_list,
  range,
  flatten,
  sort,
  validate,
};

inline constexpr std::uint64_t list_cost = 10, map_cost = 30, object_cost = 40;

/// Arithmetic that stops at `unbounded`.
constexpr std::uint64_t plus(std::uint64_t a, std::uint64_t b) noexcept {
  return a > unbounded - b ? unbounded : a + b;
}
constexpr std::uint64_t times(std::uint64_t a, std::uint64_t b) noexcept {
  return b != 0 && a > unbounded / b ? unbounded : a * b;
}
/// Of reading that many characters.
constexpr std::uint64_t scan_cost(std::uint64_t size) noexcept { return size / 10 + (size % 10 != 0); }

/// By the sizes of the first two arguments and of the result: real ones at run time, the largest in an estimate.
[[nodiscard]] std::uint64_t call_cost(pricing price, std::uint64_t first, std::uint64_t second,
                                      std::uint64_t made) noexcept;

} // namespace troupe::policies::cel
