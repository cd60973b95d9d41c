#pragma once
#include "actors/process/restart.hpp"
#include "policies/api/json.hpp"

/// The part of an upgrade that runs in a node. It is process-wide, like the binary that it replaces.
namespace troupe::actors::cluster {

/// Call this first when a node starts. If the node has restarted for an upgrade, it does not return: it tries the new
/// version, and then replaces the process with the new version or, after a failure, with this one.
void start_upgrade_agent(const restarter& process, int ready_fd);

void note_node_ready();

/// Handles a request of `troupe upgrade`. A failure is reported in the member "error". Blocks, and is thread-safe.
[[nodiscard]] api::json::object handle_upgrade_request(const api::json::object& request);

/// Whether the node must stop, call `prepare_upgrade_restart` and restart.
[[nodiscard]] bool upgrade_requested();
/// Passes the requested trial, if any, to the next process image.
void prepare_upgrade_restart();

} // namespace troupe::actors::cluster
