#pragma once
#include <boost/json.hpp>

namespace troupe::text {

/// These return the same result as `==`, without allocating. Use them for values that can contain objects: Boost.JSON
/// copies each member of an object before it compares it, so it copies a value at depth N that many times.
[[nodiscard]] bool equal_json(const boost::json::value& a, const boost::json::value& b) noexcept;
[[nodiscard]] bool equal_json(const boost::json::array& a, const boost::json::array& b) noexcept;
[[nodiscard]] bool equal_json(const boost::json::object& a, const boost::json::object& b) noexcept;

} // namespace troupe::text
