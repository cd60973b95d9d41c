#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// Starts the host's clock guard with the time in `<data-dir>/clock`. Call it before any use of the time. Throws a
/// `command_error` if the clock is implausible and the node has no certificates yet.
void start_clock(const std::string& data_dir, node_host& host);

/// Reports an implausible clock, and saves the time while the clock is plausible.
[[nodiscard]] step_ptr clock_step();

} // namespace troupe::actors::cluster
