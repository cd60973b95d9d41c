#pragma once
#include "policies/api/devices/claim.hpp"

namespace troupe::policies::dra {

[[nodiscard]] bool tolerates(resourcev1::device_toleration toleration, resourcev1::device_taint taint);

/// A rule without a selector selects no device, and one with an empty selector selects all.
[[nodiscard]] bool rule_selects(resourcev1::device_taint_rule rule, std::string_view driver, std::string_view pool_name,
                                std::string_view device_name);

} // namespace troupe::policies::dra
