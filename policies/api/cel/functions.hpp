#pragma once
#include "policies/api/cel/pattern.hpp"
#include "policies/api/cel/type.hpp"
#include "policies/api/cel/value.hpp"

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

struct overload;

/// What a function gets. The arguments have the kinds of its signature, and none is an error; what is in a list is
/// not checked.
struct call {
  context& run;
  std::span<const value> arguments; ///< the receiver first
  const overload& chosen;
  const pattern* regex; ///< the second argument, if it was compiled with the program

  const value& operator[](std::size_t index) const noexcept { return arguments[index]; }
  [[nodiscard]] std::size_t count() const noexcept { return arguments.size(); }
};

using function_body = value (*)(const call&);

/// A line of a library.
struct declaration {
  /// "size(list<A>) -> int", or with a receiver "string::trim() -> string". A and B are type variables. With
  /// " for int uint" at its end the line stands for one overload for each of these types in the place of T.
  /// Functions that share a body are written as "min|max(...)"; the body reads the name from `call::chosen`.
  std::string_view signature;
  function_body body;
  pricing price = pricing::unit;
};

struct overload {
  std::string_view name;
  bool has_receiver;
  std::vector<type_ptr> types; ///< of the receiver, the arguments, and last the result
  function_body body;
  pricing price;
};

/// Empty if there is no such function.
[[nodiscard]] std::span<const overload> overloads_of(std::string_view name);
/// The opaque types by their names in signatures: Quantity, URL, IP, CIDR, Semver, Format and those of `authorizer`.
[[nodiscard]] const type_ptr& library_type(std::string_view name);

// The libraries, each in the file of its name.
std::span<const declaration> operator_functions();
std::span<const declaration> conversion_functions();
std::span<const declaration> time_functions();
std::span<const declaration> optional_functions();
std::span<const declaration> string_functions();
std::span<const declaration> list_functions();
std::span<const declaration> network_functions();
std::span<const declaration> quantity_functions();
std::span<const declaration> semver_functions();
std::span<const declaration> format_functions();
std::span<const declaration> authorizer_functions();

// What several of them share.
/// `a + b` of numbers and durations.
[[nodiscard]] value add_numbers(const value& a, const value& b);
/// `container[key]`; as an optional if `optionally` or if the container is one.
[[nodiscard]] value index_into(context& run, const value& container, const value& key, bool optionally);
/// An error outside of the years 1 to 9999.
[[nodiscard]] value timestamp_value(std::int64_t seconds, std::int64_t nanos);
/// The elements in the order of their keys.
[[nodiscard]] value sorted_by(context& run, std::span<const value> elements, std::span<const value> keys);
/// `text.format(list)`.
[[nodiscard]] value format_string(const call& c);

} // namespace troupe::policies::cel
