#pragma once
#include "policies/scheduler/framework.hpp"

namespace troupe::policies::scheduling::topology_spread {

/// Pods spread evenly over zones, hosts or other domains (kube-scheduler, PodTopologySpread). Rules with DoNotSchedule
/// decide, those with ScheduleAnyway score. Replicas without any such rule are spread over hosts and zones where
/// nothing else speaks against it.
[[nodiscard]] plugin make();

} // namespace troupe::policies::scheduling::topology_spread
