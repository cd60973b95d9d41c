#pragma once
#include "policies/scheduler/framework.hpp"

namespace troupe::policies::scheduling::pod_affinity {

/// Pods that want to be near others, or apart from them (kube-scheduler, InterPodAffinity). Required rules decide,
/// those of the pods that are there against the new one included; preferred ones score.
[[nodiscard]] plugin make();

} // namespace troupe::policies::scheduling::pod_affinity
