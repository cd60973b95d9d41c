#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/kubelet/volumes/project_quota.hpp"
#include "actors/kubelet/volumes/volume_group.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/storage/storage.hpp"
#include "storage/files/replace.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <stdexcept>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

/// A volume is one directory below `home`, never another place.
std::string place_of(const std::string& home, std::string_view volume) {
  if (volume.empty() || volume.starts_with('.') || volume.find('/') != volume.npos)
    throw std::runtime_error(fmt::format("\"{}\" is not a valid volume name", volume));
  return fmt::format("{}/{}", home, volume);
}

void throw_if_failed(const storage::files::result& outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().message);
}

/// A volume that is a device: a `local` one whose path leads to it.
std::string publish_device(const api::object& volume) {
  std::string path(corev1::persistent_volume(volume).spec().local().path());
  if (path.empty()) throw std::runtime_error("no block volume plugin matched");
  std::error_code ignored;
  if (!fs::exists(path, ignored)) throw std::runtime_error(fmt::format("path \"{}\" does not exist", path));
  if (!fs::is_block_file(path, ignored))
    throw std::runtime_error(fmt::format("path \"{}\" is not a block device", path));
  return path;
}

std::string publish(const std::string& home, const volume_use& use) {
  auto& volume = *use.what.volume;
  if (volumes::is_block(volume)) return publish_device(volume);
  std::string path;
  if (const auto host = corev1::persistent_volume(volume).spec().host_path()) {
    volume_order order;
    order.place.kind = policies::node::volume_kind::host_path;
    order.place.path = path = host.path();
    order.place.host_path_type = host.type().value_or("");
    make_volume(order, -1, {});
    return path;
  }
  if (volumes::is_local(volume))
    path = place_of(home, volumes::handle_of(volume));
  else
    path = corev1::persistent_volume(volume).spec().local().path();
  if (path.empty()) throw std::runtime_error("no volume plugin matched");
  // Backup agents find volumes in the pod's directory. Those outside the data directory are left out, so that deleting
  // the data directory cannot reach them.
  if (volumes::is_local(volume) && !use.directory.empty() && fs::is_directory(path))
    bind_directory(path, fmt::format("{}/volumes/troupe~local/{}/mount", use.directory, volume.name()));
  use_directory(path, use);
  return path;
}

} // namespace

// The rename makes a volume appear complete or not at all, whenever the node crashes.
void create_directory_volume(const std::string& home, const std::string& volume, std::int64_t bytes) {
  auto path = place_of(home, volume), fresh = fmt::format("{}/.new-{}", home, volume);
  std::error_code ignored;
  if (!fs::is_directory(path, ignored)) {
    throw_if_failed(storage::files::create_directories(home, 0755, storage::files::durability::power_failure));
    fs::create_directory(fresh);
    // Containers see the mount, not the path to it. Every user may write to the volume, as to an emptyDir.
    const net::owned::directory volumes_home(home);
    auto done = volumes_home.set_mode(0700).and_then([&] { return volumes_home.set_mode(".new-" + volume, 0777); });
    if (!done) throw std::runtime_error(done.error());
    throw_if_failed(storage::files::commit(fresh, path, storage::files::durability::power_failure));
  } else {
    throw_if_failed(storage::files::sync(home)); // An earlier attempt may have crashed right after the rename.
  }
  limit_directory(path, bytes);
}

void delete_directory_volume(const std::string& home, const std::string& volume) {
  const auto path = place_of(home, volume), old = ".old-" + volume;
  const net::owned::directory volumes_home(home);
  auto erase = [&](const std::string& name) {
    if (auto done = volumes_home.unmount(name).and_then([&] { return volumes_home.remove(name); }); !done)
      throw std::runtime_error(done.error());
  };
  // A crash during an earlier attempt can leave either of these.
  erase(old);
  erase(".new-" + volume);
  // The rename comes first, so that a partly deleted volume is never mounted.
  if (fs::is_directory(path))
    throw_if_failed(storage::files::move(path, home + "/" + old, storage::files::durability::power_failure));
  erase(old);
  if (fs::is_directory(home)) throw_if_failed(storage::files::sync(home));
}

void use_directory(const std::string& path, const volume_use& use) {
  std::error_code ignored;
  if (!fs::exists(path, ignored)) throw std::runtime_error(fmt::format("path \"{}\" does not exist", path));
  if (!fs::is_directory(path, ignored)) throw std::runtime_error(fmt::format("path \"{}\" is not a directory", path));
  give_to_group(path, use);
}

directory_volumes_inside::behavior_type
directory_volumes(stateful<directory_volumes_state, directory_volumes_inside::base>* self, const environment_ptr& env,
                  std::string home) {
  const volume_workers workers(self, env);
  tell_state(self, [home] { return api::json::object{{"directory", home}}; });
  return {
      [](prepare_atom, const shared<volume_use>&) {},
      [=](publish_atom, const shared<volume_use>& use) {
        return workers.run(std::string(use->what.volume->name()), [=] { return publish(home, *use); });
      },
      [](unpublish_atom, const std::string&) {},
      [](grow_atom, const shared<volume_use>&) {}, // Its provisioner has done it.
      [=](make_atom, const std::string& volume, std::int64_t bytes) {
        return workers.run(volume, [=] { create_directory_volume(home, volume, bytes); });
      },
      [=](remove_atom, const std::string& volume) {
        return workers.run(volume, [=] { delete_directory_volume(home, volume); });
      },
      workers.on_done(),
  };
}

} // namespace troupe::actors::kubelet
