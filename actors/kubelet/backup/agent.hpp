#pragma once
#include "actors/kubelet/volumes/volume_agents.hpp"

namespace troupe::actors::kubelet {

/// Serves the requests "backup/...", whose documents are in `policies/volumes/interface/backup_job.hpp`. Each caller
/// opens a session, and `admit_jobs` decides which sessions run.
///
/// | Request | Effect |
/// |---|---|
/// | measure | Returns the sizes of volumes. It needs no session. |
/// | cancel | Revokes the sessions of scheduled jobs, and returns them. It needs no session. |
/// | open | Queues the session, and responds whether it still waits. A caller that `waits` gets a late response. |
/// | run | Starts a job. |
/// | next | Returns the job's status as soon as restic has a request, or the job has progressed or ended. |
/// | read | Returns a part of that request's body. |
/// | respond | Appends bytes to the response, and sends it if there is a status code. |
/// | close | Cancels the job and ends the session. The same happens if the caller exits or stays silent. |
///
/// A request that waits gets a response within 30 seconds, so the caller can tell a slow job from a lost node.
/// The job of a revoked session is canceled, and each request except "close" gets the reason as its response.
[[nodiscard]] volume_agent_actor spawn_backup_agent(caf::local_actor& parent, const volume_agent_config& config);

/// Whether an earlier process left a job unfinished. A new agent cleans up after it.
[[nodiscard]] bool has_interrupted_backup(const std::string& home);

} // namespace troupe::actors::kubelet
