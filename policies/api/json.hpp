#pragma once
#include "policies/text/json_equality.hpp"
#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::api {

namespace json = boost::json;

/// Path of member names from an object downwards, as in `{"spec", "template", "metadata"}`.
using path = std::initializer_list<std::string_view>;

/// Like `json::object::if_contains`, but faster for the small objects that most lookups search.
[[nodiscard]] const json::value* member(const json::object& object, std::string_view name) noexcept;

/// The value at `where` below `root`, or null pointer where a member is missing or its parent is not an object.
[[nodiscard]] const json::value* find(const json::value& root, path where) noexcept;
[[nodiscard]] const json::value* find(const json::object& root, path where) noexcept;

/// Readers with a fallback for a member that is missing or of another type. The view lives as long as the document.
[[nodiscard]] std::string_view string_at(const json::object& root, path where,
                                         std::string_view otherwise = {}) noexcept;
[[nodiscard]] std::int64_t int_at(const json::object& root, path where, std::int64_t otherwise = 0) noexcept;
[[nodiscard]] bool bool_at(const json::object& root, path where, bool otherwise = false) noexcept;
[[nodiscard]] const json::object* object_at(const json::object& root, path where) noexcept;
[[nodiscard]] const json::array* array_at(const json::object& root, path where) noexcept;

/// The same readers on a value; a value that is not an object has no members.
[[nodiscard]] std::string_view string_at(const json::value& root, path where, std::string_view otherwise = {}) noexcept;
[[nodiscard]] std::int64_t int_at(const json::value& root, path where, std::int64_t otherwise = 0) noexcept;
[[nodiscard]] bool bool_at(const json::value& root, path where, bool otherwise = false) noexcept;
[[nodiscard]] const json::object* object_at(const json::value& root, path where) noexcept;
[[nodiscard]] const json::array* array_at(const json::value& root, path where) noexcept;

/// The list there; an empty one where there is none. `root` is an object or a value.
template <class Json> [[nodiscard]] const json::array& list_at(const Json& root, path where) noexcept {
  static const json::array none;
  const auto* found = array_at(root, where);
  return found ? *found : none;
}

/// Returns the object at `where`, or an empty one.
template <class Json> [[nodiscard]] const json::object& object_or_empty(const Json& root, path where) noexcept {
  static const json::object none;
  const auto* found = object_at(root, where);
  return found ? *found : none;
}

/// Returns the strings of the list at `where`, and skips items of other types.
[[nodiscard]] std::vector<std::string> strings_at(const json::value& root, path where);

/// Returns the members in the order of their keys, in which Go writes maps.
[[nodiscard]] std::vector<const json::key_value_pair*> members_by_key(const json::object& object);
/// Returns a copy in which the members of every object are in that order.
[[nodiscard]] json::value sorted_by_key(const json::value& value);

/// Returns null if `text` is not valid JSON.
[[nodiscard]] json::value parse_or_null(std::string_view text);
/// Returns an empty object if `text` is not a JSON object.
[[nodiscard]] json::object parse_or_empty(std::string_view text);

/// Returns the list `name`. A missing member, or one of another type, becomes an empty list.
json::array& ensure_array(json::object& parent, std::string_view name);
/// The object member at `where`, made on the way where it is missing; a member of another type is replaced.
json::object& ensure_object(json::object& root, path where);
/// Sets the member at `where`, making its parents.
void set_at(json::object& root, path where, json::value value);
/// Removes the member at `where`; true if it was there.
bool erase_at(json::object& root, path where) noexcept;

/// Equality that treats null, `{}` and `[]` as absent. That is wrong for a pointer to an empty struct and for free-form
/// JSON, so compare API structs with `schema::equal`.
[[nodiscard]] bool semantically_equal(const json::value& a, const json::value& b) noexcept;

/// Whether two values have the same JSON text: unlike `==`, this compares the order of members.
[[nodiscard]] bool identical(const json::value& a, const json::value& b) noexcept;

/// Whether the list there has that string.
template <class Json> [[nodiscard]] bool has_text(const Json& root, path where, std::string_view text) noexcept {
  return std::ranges::any_of(list_at(root, where),
                             [text](const json::value& each) { return each.is_string() && each.get_string() == text; });
}

[[nodiscard]] inline bool has_finalizer(const json::object& metadata, std::string_view name) noexcept {
  return has_text(metadata, {"finalizers"}, name);
}

} // namespace troupe::api
