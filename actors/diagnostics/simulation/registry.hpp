#pragma once
#include "actors/cluster/join/messages.hpp"
#include "actors/diagnostics/simulation/host.hpp"

/// The registrar of a simulated control-plane node, and who speaks to it.
namespace troupe::actors::simulation {

/// Asks it as the cluster's administrator would; `done` runs with the answer, or null when there was none in `limit` or
/// the process ended before.
void ask_registrar(host& where, join::question what, caf::timespan limit,
                   std::function<void(const join::answer*)> done);

/// The same with the permissions that the request has.
void pass_to_registrar(host& where, join::question what, caf::timespan limit,
                       std::function<void(const join::answer*)> done);

} // namespace troupe::actors::simulation
