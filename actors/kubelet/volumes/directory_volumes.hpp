#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "actors/kubelet/volumes/volume_workers.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::kubelet {

/// The plugin for volumes that are directories of this node: `hostPath`, `local`, and those that the cluster's own
/// provisioner has made here, each below one directory by its name.
using directory_volumes_actor = volume_plugin_actor::extend<
    /// Makes a volume of the own provisioner, or gives it another size.
    caf::reacts_to<make_atom, std::string, std::int64_t>,
    /// Removes it with its content; what is not there is fine.
    caf::reacts_to<remove_atom, std::string>>;

struct directory_volumes_state {
  static inline const char* name = "directory_volumes";
};
/// Creates or resizes, and deletes, the volume of that name below `home`. Both throw on failure, and complete an
/// attempt that a crash interrupted.
void create_directory_volume(const std::string& home, const std::string& volume, std::int64_t bytes);
void delete_directory_volume(const std::string& home, const std::string& volume);
/// Gives the pod's group its part of a directory that is there; throws why it cannot be used.
void use_directory(const std::string& path, const volume_use& use);

using directory_volumes_inside = directory_volumes_actor::extend<volume_work_done>;
/// `system.spawn(directory_volumes, env, "<data dir>/volumes")`.
directory_volumes_inside::behavior_type
directory_volumes(stateful<directory_volumes_state, directory_volumes_inside::base>* self, const environment_ptr& env,
                  std::string home);

} // namespace troupe::actors::kubelet
