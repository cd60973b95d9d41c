#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "actors/kubelet/volumes/volume_workers.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <set>
#include <string>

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
/// attempt that a crash interrupted. For a hidden handle, the first makes that copy visible, and the second deletes it.
void create_directory_volume(const std::string& home, const std::string& volume, std::int64_t bytes);
void delete_directory_volume(const std::string& home, const std::string& volume);
/// The directory of a volume handle. `home` is the node's default directory. Throws if the handle is invalid.
[[nodiscard]] std::string volume_path(const std::string& home, std::string_view handle);
/// Creates the private parent of that directory. Throws if the directory of the StorageClass is missing.
void prepare_volume_home(const std::string& home, std::string_view handle);
/// Whether a pod on this host has the PersistentVolume of that name.
[[nodiscard]] bool is_volume_mounted(std::string_view name);
/// Allows `hide_volume` until the move is rolled back, so that a delayed request cannot hide the volume afterwards.
void permit_hiding(const std::string& home, const std::string& hidden_handle);
/// Durably renames a volume's directory, so that no pod can mount it. Returns false while a pod has it.
[[nodiscard]] bool hide_volume(const std::string& home, const std::string& hidden_handle, std::string_view name);
/// Durably renames `draft` to the directory `path` of the PersistentVolume `name`. The previous content, if any, ends
/// up in `draft`. Throws if a pod or a move is using the volume.
void install_volume(const std::string& draft, const std::string& path, std::string_view name, bool may_replace);
/// Gives the pod's group its part of a directory that is there; throws why it cannot be used.
void use_directory(const std::string& path, const volume_use& use);

using directory_volumes_inside = directory_volumes_actor::extend<volume_work_done>;
/// `system.spawn(directory_volumes, env, "<data dir>/volumes")`.
directory_volumes_inside::behavior_type
directory_volumes(stateful<directory_volumes_state, directory_volumes_inside::base>* self, const environment_ptr& env,
                  std::string home);

/// The names of the volumes that a simulated node has been told to make; they outlive its process.
using volume_names = std::shared_ptr<std::set<std::string>>;

struct hollow_volumes_state {
  static inline const char* name = "hollow_volumes";
};
/// Volumes without data.
directory_volumes_actor::behavior_type hollow_volumes(stateful<hollow_volumes_state, directory_volumes_actor::base>*,
                                                      const volume_names& names);

} // namespace troupe::actors::kubelet
