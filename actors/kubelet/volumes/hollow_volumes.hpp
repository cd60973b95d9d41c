#pragma once
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include <memory>
#include <set>
#include <string>

namespace troupe::actors::kubelet {

/// The names of the volumes that a simulated node has been told to make; they outlive its process.
using volume_names = std::shared_ptr<std::set<std::string>>;

struct hollow_volumes_state {
  static inline const char* name = "hollow_volumes";
};
/// Volumes without data.
directory_volumes_actor::behavior_type hollow_volumes(stateful<hollow_volumes_state, directory_volumes_actor::base>*,
                                                      const volume_names& names);

} // namespace troupe::actors::kubelet
