#pragma once
#include "actors/framework/informer/interface.hpp"

namespace troupe::actors::scheduler {

/// Places the pods of schedulerName "default-scheduler". Directory role: "scheduler". Nobody asks it anything: it
/// follows the informers of pods, nodes, disruption budgets, namespaces, claims, volumes and storage classes, and
/// writes bindings.
using scheduler_actor = informer::follower_actor;

} // namespace troupe::actors::scheduler
