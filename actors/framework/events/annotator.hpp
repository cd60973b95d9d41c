#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/directory/interface.hpp"
#include <string>

namespace troupe::actors::events {

struct host_identity {
  std::string name;
  bool has_node = true; ///< The host runs the kubelet.

  /// Returns the user of the host's API calls.
  [[nodiscard]] apiserver::user user() const;
};

/// Spawns an actor that keeps one annotation of the host's Node, or of its Lease if it has no Node, at the value of the
/// last `(write_atom, std::string)`. The empty value removes the annotation.
[[nodiscard]] caf::actor spawn_annotator(caf::local_actor& parent, const directory::directory_actor& directory,
                                         const host_identity& host, std::string_view annotation);

} // namespace troupe::actors::events
