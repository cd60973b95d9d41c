#pragma once
#include "policies/framework/tracing/steps.hpp"
#include <cstddef>
#include <span>
#include <string>

namespace troupe::policies::inspection {

/// Returns the other node whose message caused `steps[index]`, given the ordered steps of one object. If several API
/// servers may have sent it, their names are separated by commas. Empty if the cause was local or is unknown.
[[nodiscard]] std::string origin_of(std::span<const noted_step> steps, std::size_t index);

} // namespace troupe::policies::inspection
