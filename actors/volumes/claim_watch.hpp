#pragma once
#include "actors/volumes/interface/volume_operation.hpp"
#include "policies/volumes/interface/job_admission.hpp"

namespace troupe::actors::backup {

/// Waits until one of the PVCs that a job works on, or their namespace, is deleted, and returns an error for the user.
/// A PVC that does not exist at the start is ignored, and so is the source of a restore.
task<std::string> await_claim_deletion(const volume_operation& operation, policies::cluster::job_scope scope);

} // namespace troupe::actors::backup
