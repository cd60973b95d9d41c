#include <algorithm>
#include <boost/json.hpp>
#include <utility>

// Boost.JSON's `==` copies each member of an object before it compares it, so a value at depth N is copied N times.
// The operators are friends that cannot be overloaded, so the linker redirects the functions that they call to these
// (see `--wrap` in CMakeLists.txt). The results are the same as Boost's.
namespace troupe::text {

namespace json = boost::json;

bool equal_json_values(const json::value& a, const json::value& b) noexcept
    __asm__("__wrap__ZNK5boost4json5value5equalERKS1_");
bool equal_json_arrays(const json::array& a, const json::array& b) noexcept
    __asm__("__wrap__ZNK5boost4json5array5equalERKS1_");
bool equal_json_objects(const json::object& a, const json::object& b) noexcept
    __asm__("__wrap__ZNK5boost4json6object5equalERKS1_");

bool equal_json_arrays(const json::array& a, const json::array& b) noexcept {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), equal_json_values);
}

bool equal_json_objects(const json::object& a, const json::object& b) noexcept {
  if (a.size() != b.size()) return false;
  const auto* same_position = b.begin();
  for (const auto& member : a) {
    const auto* other = same_position->key() == member.key() ? same_position : b.find(member.key());
    if (other == b.end() || !equal_json_values(member.value(), other->value())) return false;
    ++same_position;
  }
  return true;
}

bool equal_json_values(const json::value& a, const json::value& b) noexcept {
  if (a.kind() != b.kind()) {
    if (a.is_int64() && b.is_uint64()) return std::cmp_equal(a.get_int64(), b.get_uint64());
    return a.is_uint64() && b.is_int64() && std::cmp_equal(a.get_uint64(), b.get_int64());
  }
  if (a.is_string()) return a.get_string() == b.get_string();
  if (a.is_object()) return equal_json_objects(a.get_object(), b.get_object());
  if (a.is_array()) return equal_json_arrays(a.get_array(), b.get_array());
  if (a.is_int64()) return a.get_int64() == b.get_int64();
  if (a.is_uint64()) return a.get_uint64() == b.get_uint64();
  if (a.is_double()) return a.get_double() == b.get_double();
  return a.is_null() || a.get_bool() == b.get_bool();
}

} // namespace troupe::text
