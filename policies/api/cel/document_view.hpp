#pragma once
#include "policies/api/cel/value.hpp"

namespace troupe::policies::cel {

/// JSON as a value of the declared type, which is null for dyn. An error if it is not of that type.
[[nodiscard]] value view(context& run, const boost::json::value& document, const type* declared);
/// Of a viewed map or object. A field of an object that is null is not there.
[[nodiscard]] std::optional<value> view_member(context& run, const value& map, std::string_view name);
/// The type of a member, by its name in JSON; null for dyn.
[[nodiscard]] const type* member_type(const type* declared, std::string_view property);

[[nodiscard]] boost::json::value to_json(context& run, const value& v);

} // namespace troupe::policies::cel
