#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/directory/interface.hpp"

namespace troupe::actors::election {

/// Spawns the directory that the elected actors use during one term. It passes everything on to `directory`, with two
/// exceptions: its API server adds the term to each write, and it reveals an informer only after that has seen the last
/// write of all earlier terms. `holder` is the user that writes the Lease. `stop_atom` stops the gate.
[[nodiscard]] caf::actor spawn_term_gate(caf::local_actor& parent, const directory::directory_actor& directory,
                                         const std::string& term, const apiserver::user& holder);

} // namespace troupe::actors::election
