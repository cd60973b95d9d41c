#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/informer/interface.hpp"
#include <caf/typed_actor.hpp>

namespace troupe::actors::scheduler {

/// Places the pods of schedulerName "default-scheduler". Directory role: "scheduler". Nobody asks it anything: it
/// follows the informers of pods, nodes, disruption budgets, namespaces, claims, volumes and storage classes, and
/// writes bindings.
using scheduler_actor = caf::typed_actor<
    /// From an informer: objects of such a type changed.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// Its own: places the next pods.
    caf::reacts_to<run_atom>,
    /// The scheduler sends this to itself to handle the next slice of a list of pods.
    caf::reacts_to<load_atom>,
    /// Its own timer: a back-off ends.
    caf::reacts_to<tick_atom, std::uint64_t>,
    /// Its own timer: the claims of a pod (namespace, name, uid) have had their time to be bound.
    caf::reacts_to<cancel_atom, std::string, std::string, std::string>>;

} // namespace troupe::actors::scheduler
