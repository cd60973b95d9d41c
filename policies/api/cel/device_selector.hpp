#pragma once
#include "policies/api/cel/cel.hpp"
#include "policies/api/cel/value.hpp"
#include "policies/text/error.hpp"

/// What selectors of devices (resource.k8s.io) have beyond other expressions: the variable `device`, and `cel.bind`.
namespace troupe::policies::cel {

/// `device` is bound to `{"driver", "allowMultipleAllocations", "attributes", "capacity"}`. The last two map domains to
/// names, and those to attributes as slices have them (`{"int": 1}`) and to quantities as strings.
[[nodiscard]] error_or<program> compile_device_selector(std::string_view source);

/// An attribute or a capacity of a device; nothing for a value of another type.
[[nodiscard]] std::optional<value> view_device_value(context& run, const boost::json::value& document,
                                                     const type& declared);
/// Whether the map is one of a device's domains, where an unknown key has an empty map.
[[nodiscard]] bool has_all_domains(const value& map);

} // namespace troupe::policies::cel
