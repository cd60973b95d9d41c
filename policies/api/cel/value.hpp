#pragma once
#include "policies/api/cel/pattern.hpp"
#include "policies/api/cel/type.hpp"
#include <boost/json/value.hpp>
#include <compare>
#include <span>

namespace troupe::policies::cel {

/// A value at run time. It owns nothing: its parts are in the program, in a bound document or in the `context`.
struct value {
  cel::kind kind = kind::null;
  bool viewed = false;         ///< a list, map or object that is `document`, read through `declared`
  bool lacks_overload = false; ///< Marks the error of a call whose arguments match no overload.
  union {
    std::int64_t integer = 0; ///< also nanoseconds of a duration, seconds of a timestamp
    std::uint64_t natural;
    double real;
    bool boolean;
    const char* chars;  ///< of a string, bytes, an error, the name of a type, the canonical form of what is opaque
    const value* items; ///< elements; keys and values in turn, sorted by key; what an optional holds
    const boost::json::value* document;
  };
  std::size_t size = 0; ///< bytes, elements, entries; 0 or 1 of an optional; nanoseconds of a timestamp
  const type* declared = nullptr;

  [[nodiscard]] std::string_view text() const noexcept { return {chars, size}; }
  [[nodiscard]] bool failed() const noexcept { return kind == kind::error; }
  [[nodiscard]] bool is_number() const noexcept { return kind >= kind::int64 && kind <= kind::float64; }
  [[nodiscard]] bool is_text() const noexcept { return kind == kind::string || kind == kind::bytes; }
  [[nodiscard]] bool has_entries() const noexcept { return kind == kind::map || kind == kind::object; }
};

inline value bool_value(bool b) noexcept { return {.kind = kind::boolean, .boolean = b}; }
inline value int_value(std::int64_t n) noexcept { return {.kind = kind::int64, .integer = n}; }
inline value uint_value(std::uint64_t n) noexcept { return {.kind = kind::uint64, .natural = n}; }
inline value double_value(double n) noexcept { return {.kind = kind::float64, .real = n}; }
inline value duration_value(std::int64_t nanos) noexcept { return {.kind = kind::duration, .integer = nanos}; }
inline value none_value() noexcept { return {.kind = kind::optional}; }
/// The text is not copied.
inline value text_value(std::string_view text, kind k = kind::string) noexcept {
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the size is stored beside the pointer.
  return {.kind = k, .chars = text.data(), .size = text.size()};
}
inline value error_value(const char* message) noexcept { return text_value(message, kind::error); }
inline value no_overload(value message = error_value("no such overload")) noexcept {
  message.lacks_overload = true;
  return message;
}

struct entry {
  value key, content;
};

/// Ends an evaluation at once; `evaluate` catches it.
struct limit_exceeded {};

/// The memory and the meters of one evaluation. Costs are Kubernetes', which takes some slow things for cheap; work,
/// memory and depth are counted beside them, so that every evaluation ends soon.
class context {
public:
  explicit context(std::uint64_t cost_limit) noexcept;

  /// Begins another evaluation in the same memory.
  void restart(std::uint64_t cost_limit) noexcept;
  void charge(std::uint64_t cost);
  /// A unit is about one comparison of numbers.
  void work(std::uint64_t units) {
    if (units > work_left_) throw limit_exceeded{};
    work_left_ -= units;
  }
  void scan(std::string_view text) { work(text.size() / 16); }
  /// Throws unless that many bytes are left.
  void expect_room(std::uint64_t bytes) const;
  /// For a walk over nested values, which has come that deep.
  void descend(int depth);
  [[nodiscard]] std::uint64_t cost() const noexcept { return cost_; }

  /// These copy what they get.
  [[nodiscard]] value text(std::string_view content, kind k = kind::string);
  [[nodiscard]] value error(std::string_view message) { return text(message, kind::error); }
  [[nodiscard]] value opaque(const type_ptr& of, std::string_view canonical);
  [[nodiscard]] value optional(const value& content);
  [[nodiscard]] value list(std::span<const value> elements);
  /// An error if a key repeats or is of no type for keys.
  [[nodiscard]] value map(std::vector<entry> entries);

  /// The last one that was compiled at run time: a loop tends to ask for it again.
  std::optional<pattern> recent_pattern;
  /// See `access_review`; may be empty.
  std::function<boost::json::object(const boost::json::object&)> review;

private:
  void* allocate(std::size_t bytes);

  std::uint64_t cost_ = 0, cost_limit_, work_left_, allocated_ = 0;
  std::vector<std::unique_ptr<char[]>> blocks_;
  std::span<char> free_;
};

[[nodiscard]] value element_at(context& run, const value& list, std::size_t index);
[[nodiscard]] std::vector<value> elements_of(context& run, const value& list);
/// Of a map or an object.
[[nodiscard]] value key_at(const value& map, std::size_t index);
[[nodiscard]] value content_at(context& run, const value& map, std::size_t index);
[[nodiscard]] std::optional<value> look_up(context& run, const value& map, const value& key);

/// Values of different types differ, except for numbers.
[[nodiscard]] bool equal(context& run, const value& a, const value& b, int depth = 0);
[[nodiscard]] bool list_contains(context& run, const value& list, const value& wanted);
/// Empty if values of these types have no order.
[[nodiscard]] std::optional<std::partial_ordering> compare(context& run, const value& a, const value& b);
/// `a + b`, by the list type of `a`.
[[nodiscard]] value concatenate(context& run, const value& a, const value& b);

/// What `size()` says, and 1 for what has none.
[[nodiscard]] std::uint64_t size_of(context& run, const value& v);
[[nodiscard]] std::string_view type_name(const value& v) noexcept;
/// A scalar as `string()` writes it.
[[nodiscard]] std::string scalar_text(const value& v);

} // namespace troupe::policies::cel
