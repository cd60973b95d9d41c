#pragma once
#include "policies/api/json.hpp"

namespace troupe::tools {
class restarter;
}

/// The part of an upgrade that runs in a node. It is process-wide, like the binary that it replaces.
namespace troupe::tools::upgrade {

/// Call this first when a node starts. If the node has restarted for an upgrade, it does not return: it tries the new
/// version, and then replaces the process with the new version or, after a failure, with this one.
void start_agent(const restarter& process, int ready_fd);

void note_node_ready();

/// Handles a request of `troupe upgrade`. A failure is reported in the member "error". Blocks, and is thread-safe.
[[nodiscard]] api::json::object handle_request(const api::json::object& request);

/// Whether the node must stop, call `prepare_restart` and restart.
[[nodiscard]] bool restart_requested();
/// Passes the requested trial, if any, to the next process image.
void prepare_restart();

} // namespace troupe::tools::upgrade
