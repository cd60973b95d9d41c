#pragma once
#include "actors/apiserver/interface/trace_export.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"

namespace troupe::actors::inspector {

/// Starts the actor that collects the traces of this host's API server from all nodes, and exports them over OTLP.
[[nodiscard]] caf::actor spawn_trace_exporter(caf::local_actor& parent, const environment_ptr& env,
                                              const directory::directory_actor& directory, std::uint64_t node_id,
                                              const apiserver::tracing_options& options);

} // namespace troupe::actors::inspector
