#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/kubelet/volumes/project_quota.hpp"
#include "actors/kubelet/volumes/volume_group.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/mounts.hpp"
#include "net/owned/tree_change.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/framework/outside_text.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <stdexcept>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

volumes::volume_handle locate_volume(const std::string& home, std::string_view handle) {
  auto parsed = volumes::volume_handle::parse(handle);
  if (!parsed) throw std::runtime_error(fmt::format("\"{}\" is not a valid volume name", handle));
  if (parsed->directory.empty()) parsed->directory = home;
  return *parsed;
}

std::string visible_path(const volumes::volume_handle& volume) { return volume.directory + "/" + volume.name; }
std::string permit_name(const volumes::volume_handle& volume) {
  return fmt::format(".permit-{}-{}", volume.move_id, volume.name);
}

/// Orders the mounts of volumes and their renames, which run on different threads.
class volume_home_lock {
public:
  explicit volume_home_lock(const std::string& directory) : home_(net::owned::open_tree(directory + "/.")) {
    while (::flock(home_.handle.number(), LOCK_EX) != 0)
      net::owned::require_call(errno == EINTR, "lock", directory);
  }
  /// A child process may have inherited the descriptor, so closing it is not enough.
  ~volume_home_lock() { ::flock(home_.handle.number(), LOCK_UN); }

private:
  net::owned::tree_entry home_;
};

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
    path = visible_path(locate_volume(home, volumes::handle_of(volume)));
  else
    path = corev1::persistent_volume(volume).spec().local().path();
  if (path.empty()) throw std::runtime_error("no volume plugin matched");
  // Backup agents find volumes in the pod's directory. The mount also shows that the volume is in use. Directories
  // that Troupe did not create are left out, so that deleting the data directory cannot reach them.
  if (volumes::is_local(volume) && !use.directory.empty() && fs::is_directory(path)) {
    const volume_home_lock lock(fs::path(path).parent_path());
    bind_directory(path, fmt::format("{}/volumes/troupe~local/{}/mount", use.directory, volume.name()));
  } else if (volumes::is_local(volume) && !use.directory.empty()) {
    throw std::runtime_error(
        fmt::format("path \"{}\" does not exist; if its data is lost, run 'troupe volume restore'", path));
  }
  use_directory(path, use);
  return path;
}

void reveal_volume(const volumes::volume_handle& volume) {
  const volume_home_lock lock(volume.directory);
  const auto path = visible_path(volume), hidden = volumes::hidden_handle(path, volume.move_id);
  fs::remove(fs::path(volume.directory) / permit_name(volume));
  if (!fs::exists(hidden)) return;
  if (fs::exists(path)) throw std::runtime_error(fmt::format("{} is in the way of {}; move it aside", path, hidden));
  throw_if_failed(storage::files::move(hidden, path, storage::files::durability::power_failure));
}

} // namespace

std::string volume_path(const std::string& home, std::string_view handle) {
  const auto volume = locate_volume(home, handle);
  return volume.move_id.empty() ? visible_path(volume) : volumes::hidden_handle(visible_path(volume), volume.move_id);
}

void prepare_volume_home(const std::string& home, std::string_view handle) {
  const fs::path directory = locate_volume(home, handle).directory;
  // Creating it could put the data on the root disk while the intended disk is not mounted.
  if (handle.starts_with('/') && !fs::is_directory(directory.parent_path()))
    throw std::runtime_error(fmt::format("the StorageClass's directory {} does not exist; mount its disk or create it",
                                         directory.parent_path().string()));
  if (handle.starts_with('/') && fs::is_symlink(directory))
    throw std::runtime_error(directory.string() + " must not be a symbolic link");
  throw_if_failed(storage::files::create_directories(directory, 0755, storage::files::durability::power_failure));
  // Containers see the mount, not the path to it.
  if (const auto done = net::owned::directory(directory).set_mode(0700); !done)
    throw std::runtime_error(done.error().message());
}

bool is_volume_mounted(std::string_view name) {
  const auto points = net::owned::mount_points("");
  if (points.empty()) throw std::runtime_error("cannot read the mount table");
  const auto suffix = fmt::format("/volumes/troupe~local/{}/mount", name);
  return std::ranges::any_of(points, [&](const auto& point) { return point.ends_with(suffix); });
}

// An empty file needs no block, so a volume can also leave a full disk.
void permit_hiding(const std::string& home, const std::string& hidden_handle) {
  const auto volume = locate_volume(home, hidden_handle);
  const auto permit = volume.directory + "/" + permit_name(volume);
  net::owned::require_call(::mknod(permit.c_str(), S_IFREG | 0600, 0) == 0, "create", permit);
}

bool hide_volume(const std::string& home, const std::string& hidden_handle, std::string_view name) {
  const auto volume = locate_volume(home, hidden_handle);
  const volume_home_lock lock(volume.directory);
  if (is_volume_mounted(name)) return false;
  if (!fs::remove(fs::path(volume.directory) / permit_name(volume)))
    throw std::runtime_error("the move was rolled back");
  throw_if_failed(storage::files::move(visible_path(volume), volume_path(home, hidden_handle),
                                       storage::files::durability::power_failure));
  return true;
}

void install_volume(const std::string& draft, const std::string& path, std::string_view name, bool may_replace) {
  constexpr auto durable = storage::files::durability::power_failure;
  const auto parent = fs::path(path).parent_path();
  const auto suffix = "-" + fs::path(path).filename().string();
  const volume_home_lock lock(parent);
  for (const auto& each : fs::directory_iterator(parent))
    if (const std::string other = each.path().filename();
        other.ends_with(suffix) && (other.starts_with(".move-") || other.starts_with(".permit-")))
      throw std::runtime_error(fmt::format(
          "{} belongs to a move of the volume; wait for the move to end, or use --to NAME", each.path().string()));
  if (!fs::exists(path)) return throw_if_failed(storage::files::move(draft, path, durable));
  if (!may_replace || is_volume_mounted(name))
    throw std::runtime_error("the volume is in use; stop its pods, and try again");
  if (::renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE) == 0) {
    throw_if_failed(storage::files::sync(parent));
    return throw_if_failed(storage::files::sync(fs::path(draft).parent_path()));
  }
  if (errno == EBUSY) throw std::runtime_error(path + " is a mount point; unmount it, or use --to NAME");
  net::owned::require_call(errno == EINVAL, "replace", path);
  // This file system cannot exchange names. After a crash, the previous content is where no cleanup deletes it.
  const auto previous = parent / (".replaced" + suffix);
  if (fs::exists(previous))
    throw std::runtime_error(previous.string() + " has the data from before an interrupted restore; move or delete it");
  throw_if_failed(storage::files::move(path, previous, durable));
  if (const auto moved = storage::files::move(draft, path, durable); !moved)
    throw std::runtime_error(fmt::format("{}; the previous data is in {}", moved.error().message, previous.string()));
  throw_if_failed(storage::files::move(previous, draft, durable));
}

// The rename makes a volume appear complete or not at all, whenever the node crashes.
void create_directory_volume(const std::string& home, const std::string& volume, std::int64_t bytes) {
  const auto handle = locate_volume(home, volume);
  const auto path = visible_path(handle), fresh = ".new-" + handle.name;
  if (!handle.move_id.empty()) reveal_volume(handle);
  if (fs::is_directory(path)) {
    // An earlier attempt may have crashed right after the rename.
    throw_if_failed(storage::files::sync(handle.directory));
  } else if (handle.must_exist || !handle.move_id.empty()) {
    throw std::runtime_error(fmt::format("path \"{}\" does not exist", path));
  } else {
    prepare_volume_home(home, volume);
    const auto draft = fs::path(handle.directory) / fresh;
    fs::create_directory(draft);
    // Every user may write to the volume, as to an emptyDir.
    if (const auto done = net::owned::directory(handle.directory).set_mode(fresh, 0777); !done)
      throw std::runtime_error(done.error().message());
    throw_if_failed(storage::files::commit(draft, path, storage::files::durability::power_failure));
  }
  limit_directory(path, bytes);
}

void delete_directory_volume(const std::string& home, const std::string& volume) {
  const auto handle = locate_volume(home, volume);
  const auto& parent = handle.directory;
  if (volume.starts_with('/') && !fs::is_directory(parent))
    throw std::runtime_error(parent + " does not exist; mount its disk, or create the directory if the disk is lost");
  const auto path = visible_path(handle), old = ".old-" + handle.name;
  const net::owned::directory volumes_home(parent);
  auto erase = [&](const std::string& name) {
    const auto done = volumes_home.unmount(name).and_then([&] { return volumes_home.remove(name); });
    if (done) return;
    // The error can name a file in the volume, and what is thrown becomes the PersistentVolume's status and an Event.
    const auto cause = policies::outside_text::from_tenants(policies::secrecy::none, done.error().message());
    spdlog::warn("kubelet: volume_not_deleted volume={} error={:?}", volume,
                 cause.shown_to(policies::audience::node_log()));
    throw std::runtime_error(fmt::format("cannot delete {}/{}; the node's log has the cause", parent, name));
  };
  if (!handle.move_id.empty()) {
    erase(volumes::hidden_handle(handle.name, handle.move_id));
  } else {
    // A crash during an earlier attempt can leave any of these.
    erase(old);
    erase(".new-" + handle.name);
    erase(".replaced-" + handle.name);
    // The rename comes first, so that a partly deleted volume is never mounted.
    if (fs::is_directory(path))
      throw_if_failed(storage::files::move(path, parent + "/" + old, storage::files::durability::power_failure));
    erase(old);
  }
  if (fs::is_directory(parent)) throw_if_failed(storage::files::sync(parent));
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

directory_volumes_actor::behavior_type hollow_volumes(stateful<hollow_volumes_state, directory_volumes_actor::base>*,
                                                      const volume_names& names) {
  return {
      [](prepare_atom, const shared<volume_use>&) {},
      [](publish_atom, const shared<volume_use>& use) { return std::string(use->what.volume->name()); },
      [](unpublish_atom, const std::string&) {},
      [](grow_atom, const shared<volume_use>&) {},
      [names](make_atom, const std::string& volume, std::int64_t) {
        const auto handle = policies::volumes::volume_handle::parse(volume);
        if (!handle || !handle->must_exist) names->insert(volume);
      },
      [names](remove_atom, const std::string& volume) { names->erase(volume); },
  };
}

} // namespace troupe::actors::kubelet
