#pragma once
#include "policies/runtime/interface/config.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::runtime {

/// What an ended container wanted to say: the content of its termination file, or, where it asked for that and failed,
/// the end of its log.
[[nodiscard]] std::string termination_message(const policies::oci::container_config& config, std::int32_t exit_code);

} // namespace troupe::actors::runtime
