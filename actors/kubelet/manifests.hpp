#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/pod_list.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <string>

namespace troupe::actors::kubelet {

/// Follows a directory with manifests of static pods, or a single one.
using manifests_actor = caf::typed_actor<
    /// The subscriber gets (load_atom, shared<pod_list>, bool complete) now and after each change.
    caf::reacts_to<watch_atom, caf::actor>>;

struct manifests_config {
  std::string path; ///< absolute; it may come later
  std::string node;
  caf::timespan interval = std::chrono::seconds(1);
};

struct manifests_state {
  static inline const char* name = "manifests";
  using self_pointer = stateful<manifests_state, manifests_actor::base>*;
  explicit manifests_state(self_pointer s) : self(s) {}

  /// Reads what has changed; true if a pod or `complete` did.
  bool look();
  void tell() const;

  struct manifest {
    std::string identity; ///< changes with the file
    api::object_ptr pod;  ///< of the last reading that was valid; null: there was none
  };
  self_pointer self;
  manifests_config config;
  std::map<std::string, manifest> files; ///< by path
  caf::actor subscriber;
  bool complete = false; ///< The path has been listed, and each file has been valid at least once.
};

/// `spawn_blocking(system, *env, manifests, config)`.
manifests_actor::behavior_type manifests(manifests_state::self_pointer self, manifests_config config);

} // namespace troupe::actors::kubelet
