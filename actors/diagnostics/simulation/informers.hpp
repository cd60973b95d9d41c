#pragma once
#include "actors/diagnostics/simulation/host.hpp"
#include "policies/diagnostics/chaos/informer_check.hpp"

namespace troupe::actors::simulation {

/// Returns the contents of the host's informers of stored types. It sends no message, so it does not affect the run.
[[nodiscard]] std::vector<policies::chaos::informer_contents> informers_of(host& where);

} // namespace troupe::actors::simulation
