#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::cel {

enum class kind : std::uint8_t {
  dyn,
  null,
  boolean,
  int64,
  uint64,
  float64,
  string,
  bytes,
  timestamp,
  duration,
  list,
  map,
  object,
  optional,
  type,      ///< of `int` or `type(x)`
  opaque,    ///< of a library: quantity, URL, IP address
  parameter, ///< a type variable, in signatures and while checking
  error,
};

/// `x-kubernetes-list-type`. Sets and maps are equal in any order; `+` is their union or merge.
enum class list_type : std::uint8_t { atomic, set, map };

inline constexpr std::uint64_t unbounded = UINT64_MAX;

struct type;
using type_ptr = std::shared_ptr<const type>;

struct field {
  std::string name; ///< as in JSON, not escaped
  type_ptr type;
};

/// Immutable once made, by the functions below.
struct type {
  cel::kind kind = kind::dyn;
  std::string name;                                 ///< of an object, an opaque type or a parameter
  std::vector<type_ptr> parameters;                 ///< the element; key and value; what is optional
  std::map<std::string, field, std::less<>> fields; ///< by the names that expressions use
  std::uint64_t max_size = unbounded;               ///< bytes, elements or entries, for the estimate of costs
  list_type order = list_type::atomic;
  std::vector<std::string> keys; ///< of a list of type map, as in JSON
  bool date_only = false;        ///< a timestamp that JSON has as "2006-01-02"
  bool open = false;             ///< an object that has any field, of type dyn
};

[[nodiscard]] type_ptr make_type(type t);
/// `k` is one of the kinds from `dyn` to `duration`.
[[nodiscard]] const type_ptr& plain_type(kind k);

/// Also for `x-kubernetes-int-or-string`, with the size that the string may have.
[[nodiscard]] type_ptr dyn_type(std::uint64_t max_size = unbounded);
[[nodiscard]] type_ptr null_type();
[[nodiscard]] type_ptr bool_type();
[[nodiscard]] type_ptr int_type();
[[nodiscard]] type_ptr uint_type();
[[nodiscard]] type_ptr double_type();
[[nodiscard]] type_ptr string_type(std::uint64_t max_size = unbounded);
/// In JSON a string of format `byte`.
[[nodiscard]] type_ptr bytes_type(std::uint64_t max_size = unbounded);
/// In JSON strings of the formats `date-time`, `date` and `duration`.
[[nodiscard]] type_ptr timestamp_type();
[[nodiscard]] type_ptr date_type();
[[nodiscard]] type_ptr duration_type();
[[nodiscard]] type_ptr list_of(type_ptr element, std::uint64_t max_size = unbounded,
                               list_type order = list_type::atomic, std::vector<std::string> keys = {});
[[nodiscard]] type_ptr map_of(type_ptr key, type_ptr value, std::uint64_t max_size = unbounded);
/// Two object types are the same if their names are. Fields whose names cannot be escaped are out of reach.
[[nodiscard]] type_ptr object_type(std::string name, std::vector<field> fields);
[[nodiscard]] type_ptr optional_of(type_ptr inner);
[[nodiscard]] type_ptr opaque_type(std::string name);

/// The name by which an expression reaches a property: `a__dash__b`, `__namespace__`. Empty if there is none.
[[nodiscard]] std::optional<std::string> escape_name(std::string_view property);
/// By its escaped name; a reserved word, as `namespace`, does without escaping. Null if there is none.
[[nodiscard]] const field* find_field(const type& object, std::string_view name);
/// As error messages show it: `list(string)`, `map(string, dyn)`, `optional_type(int)`.
[[nodiscard]] std::string to_text(const type& t);

} // namespace troupe::policies::cel
