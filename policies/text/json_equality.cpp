#include "policies/text/json_equality.hpp"
#include <algorithm>
#include <utility>

namespace troupe::text {

namespace json = boost::json;

bool equal_json(const json::array& a, const json::array& b) noexcept {
  return std::ranges::equal(a, b, [](const json::value& x, const json::value& y) { return equal_json(x, y); });
}

bool equal_json(const json::object& a, const json::object& b) noexcept {
  if (a.size() != b.size()) return false;
  const auto* same_position = b.begin();
  for (const auto& member : a) {
    const auto* other = same_position->key() == member.key() ? same_position : b.find(member.key());
    if (other == b.end() || !equal_json(member.value(), other->value())) return false;
    ++same_position;
  }
  return true;
}

bool equal_json(const json::value& a, const json::value& b) noexcept {
  if (a.kind() != b.kind()) {
    if (a.is_int64() && b.is_uint64()) return std::cmp_equal(a.get_int64(), b.get_uint64());
    return a.is_uint64() && b.is_int64() && std::cmp_equal(a.get_uint64(), b.get_int64());
  }
  if (a.is_string()) return a.get_string() == b.get_string();
  if (a.is_object()) return equal_json(a.get_object(), b.get_object());
  if (a.is_array()) return equal_json(a.get_array(), b.get_array());
  if (a.is_int64()) return a.get_int64() == b.get_int64();
  if (a.is_uint64()) return a.get_uint64() == b.get_uint64();
  if (a.is_double()) return a.get_double() == b.get_double();
  return a.is_null() || a.get_bool() == b.get_bool();
}

} // namespace troupe::text
