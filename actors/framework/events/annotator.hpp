#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include <string>

namespace troupe::actors::events {

struct host_identity {
  std::string name;
  bool has_node = true; ///< The host runs the kubelet.

  /// Returns the user of the host's API calls.
  [[nodiscard]] apiserver::user user() const;
};

/// Follows Nodes if the host has one.
using annotator_actor = informer::follower_actor::extend<
    /// Sets the value. An empty value removes the annotation.
    caf::reacts_to<write_atom, std::string>>;

/// Spawns an actor that maintains one annotation of the host's Node, or of its Lease if it has no Node.
[[nodiscard]] annotator_actor spawn_annotator(caf::local_actor& parent, const directory::directory_actor& directory,
                                              const host_identity& host, std::string_view annotation);

} // namespace troupe::actors::events
