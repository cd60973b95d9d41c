#pragma once
#include "policies/text/error.hpp"
#include <caf/fwd.hpp>
#include <cstdint>

namespace troupe::actors {

/// The actor systems that are made from now on are those of the process of that number, so that a simulation looks the
/// same in every run. 0: back to a random number for each.
void simulate_process(std::uint32_t number) noexcept;

/// Fails if CAF creates node IDs without calling our definition of its `get_process_id`.
[[nodiscard]] error_or<> verify_process_number(const caf::actor_system_config& config);

} // namespace troupe::actors
