#pragma once
#include "actors/kubelet/volumes/volume_agents.hpp"

namespace troupe::actors::kubelet {

/// Serves the operations "backup/...". One caller at a time has a session, which it names with the argument "id".
///   measure   Needs no session. Maps "handles" to bytes, to -1 if missing, to an error, or to null after "seconds".
///   open      Starts the session, or returns "busy".
///   run       Starts a job of a "kind" (backup, restore, prune, check or drill) for "volumes".
///   next      Waits briefly. Returns restic's next "request", the "progress", or "done" with "results" or an "error".
///   read      Returns the body of that request from an "offset".
///   respond   Appends bytes to the response, and sends it if there is a "status".
///   close     Cancels the job and ends the session. The same happens if the caller exits or stays silent.
[[nodiscard]] volume_agent_actor spawn_backup_agent(caf::local_actor& parent, const volume_agent_config& config);

/// Whether an earlier process left a job unfinished. A new agent cleans up after it.
[[nodiscard]] bool has_interrupted_backup(const std::string& home);

} // namespace troupe::actors::kubelet
