#include "actors/kubelet/csi/mounts.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/kubelet/volumes/volume_group.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/text/digest.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <iterator>
#include <sys/stat.h>

namespace troupe::actors::csi {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;
namespace v1 = net::csi::v1;

namespace {

constexpr std::string_view record_name = "/vol_data.json"; // As kubelets call it; some drivers look for it.

/// Where the node keeps one volume: its mount for all pods, and who holds it.
std::string place_of(const std::string& home, std::string_view driver, std::string_view handle) {
  return fmt::format("{}/plugins/kubernetes.io/csi/{}/{}", home, driver, text::sha256_hex(handle));
}
std::string stage_of(const std::string& place) { return place + "/globalmount"; }
std::string holders_of(const std::string& place) { return place + "/pods"; }

std::string target_of(const std::string& directory) { return directory + "/mount"; }

std::string for_driver(const mount_order& o, const std::string& path) {
  return kubelet::standard_directory(o.home).path_for_plugin(path, o.by->endpoint);
}

std::string handle_in(const mount_order& o) { return std::string(volumes::handle_of(*o.use->what.volume)); }

api::json::object read_record(const std::string& directory) {
  return api::parse_or_empty(kubelet::text_of_file(directory + std::string(record_name)));
}

void write_record(const std::string& directory, const api::json::object& record) {
  fs::create_directories(directory);
  kubelet::write_file(directory + std::string(record_name), api::json::serialize(record), 0600);
}

/// A broken mount, such as a stale share or a failed disk, exists although its status cannot be read.
bool has_mount_point(const std::string& path) {
  std::error_code unreadable;
  return fs::status(path, unreadable).type() != fs::file_type::not_found;
}

/// Unlike create_directories, this does not access an existing mount. Only the driver can repair a broken one.
error_or<> create_mount_point(const std::string& path) {
  if (::mkdir(path.c_str(), 0777) == 0 || errno == EEXIST) return {};
  return runtime::files::errno_failure("mkdir " + path);
}

/// The record of a volume has this key until the driver has mounted it. Its value is "no" or "uncertain".
constexpr std::string_view mounted_key = "mounted";

void create_record(const std::string& directory, const std::string& mount_point, api::json::object record) {
  if (!read_record(directory).empty()) return;
  if (!has_mount_point(mount_point)) record[mounted_key] = "no";
  write_record(directory, record);
}

/// Calls the driver, and records whether the call must be undone. A driver that rejects a volume, such as one that does
/// not exist, may also reject every call to undo it. The pod could then never be deleted.
template <class Request>
error_or<> mount_and_record(const driver& by, const Request& request, const std::string& directory) {
  auto record = read_record(directory);
  const bool is_first = record.contains(mounted_key);
  record[mounted_key] = "uncertain";
  if (is_first) write_record(directory, record);
  const auto done = by.client->call(request);
  if (done) record.erase(mounted_key);
  if (!done && volumes::is_final_error(done.error().code())) record[mounted_key] = "no";
  if (is_first) write_record(directory, record);
  if (!done) return tl::unexpected(done.error());
  return {};
}

/// Returns false if the driver may have left something at the mount point.
bool remove_if_never_mounted(const std::string& directory, const std::string& mount_point) {
  if (!fs::exists(directory)) return true;
  const auto record = read_record(directory);
  if (api::string_at(record, {mounted_key}) != "no") return false;
  std::error_code in_use;
  fs::remove(mount_point, in_use);
  return !in_use;
}

/// Backup agents look for a raw volume here.
void link_device(const kubelet::volume_use& use) {
  const auto name = use.what.volume->name();
  const fs::path link = fmt::format("{}/volumeDevices/kubernetes.io~csi/{}", use.directory, name);
  fs::create_directories(link.parent_path());
  if (!fs::is_symlink(link)) fs::create_symlink(fmt::format("../../volumes/kubernetes.io~csi/{}/mount", name), link);
}

/// Later entries replace earlier ones, so that the attributes of a volume cannot fake the identity of its pod.
template <class Map> void fill(Map& to, const text_map& from) {
  for (const auto& [key, value] : from)
    to[key] = value;
}

using access = v1::VolumeCapability::AccessMode;

access::Mode mode_of(const api::object& volume, bool counts_writers) {
  const auto first = corev1::persistent_volume(volume).spec().access_modes()[0];
  if (first == "ReadWriteMany") return access::MULTI_NODE_MULTI_WRITER;
  if (first == "ReadOnlyMany") return access::MULTI_NODE_READER_ONLY;
  if (!counts_writers) return access::SINGLE_NODE_WRITER;
  return first == "ReadWriteOncePod" ? access::SINGLE_NODE_SINGLE_WRITER : access::SINGLE_NODE_MULTI_WRITER;
}

/// The scheduler enforces ReadWriteOncePod too, but not for a pod that names its node or follows a force-deleted pod.
bool is_reserved_by_another_pod(const mount_order& o, const fs::path& holders) {
  if (corev1::persistent_volume(*o.use->what.volume).spec().access_modes()[0] != "ReadWriteOncePod") return false;
  if (fs::exists(holders / o.use->pod->uid())) return false;
  return std::ranges::any_of(fs::directory_iterator(holders), [&](const auto& holder) {
    return fs::exists(fs::path(o.home) / "pods" / holder.path().filename());
  });
}

bool group_by_driver(const mount_order& o) { return o.by->mounts_group && o.use->group >= 0; }

void describe(v1::VolumeCapability& to, const mount_order& o) {
  auto& volume = *o.use->what.volume;
  to.mutable_access_mode()->set_mode(mode_of(volume, o.by->counts_writers));
  if (volumes::is_block(volume)) {
    to.mutable_block();
    return;
  }
  auto& mount = *to.mutable_mount();
  mount.set_fs_type(std::string(corev1::persistent_volume(volume).spec().csi().fs_type()));
  for (auto each : corev1::persistent_volume(volume).spec().mount_options())
    mount.add_mount_flags(std::string(each));
  if (group_by_driver(o)) mount.set_volume_mount_group(std::to_string(o.use->group));
}

text_map attributes_of(const api::object& volume) {
  text_map out;
  for (auto [key, value] : corev1::persistent_volume(volume).spec().csi().volume_attributes())
    out.emplace(key, value);
  return out;
}

/// For which pod it is.
text_map pod_attributes(const mount_order& o) {
  auto& pod = *o.use->pod;
  return {{"csi.storage.k8s.io/pod.name", std::string(pod.name())},
          {"csi.storage.k8s.io/pod.namespace", std::string(pod.ns())},
          {"csi.storage.k8s.io/pod.uid", std::string(pod.uid())},
          {"csi.storage.k8s.io/serviceAccount.name", policies::node::service_account_of(pod)},
          {"csi.storage.k8s.io/ephemeral", o.use->what.claim ? "false" : "true"}};
}

/// File work throws; a user is told the same either way.
template <class T, class Work> error_or<T> guarded(Work work) {
  try {
    return work();
  } catch (const std::exception& e) {
    return failure(std::string(e.what()));
  }
}

/// Only what is empty: a mount that is still there keeps its data.
void remove_empty(const std::string& path) {
  std::error_code problem;
  fs::remove(path, problem);
  if (problem) throw std::runtime_error(fmt::format("remove {}: {}", path, problem.message()));
}

} // namespace

std::string unregistered(std::string_view driver_name) {
  return fmt::format("driver name {} not found in the list of registered CSI drivers", driver_name);
}

std::string directory_of(const kubelet::volume_use& use) {
  return fmt::format("{}/volumes/kubernetes.io~csi/{}", use.directory, use.what.volume->name());
}

error_or<std::optional<driver>> meet(const std::string& socket) {
  net::csi::client door(socket);
  auto info = door.call(net::csi::registration::InfoRequest{});
  if (!info) return tl::unexpected(std::move(info.error()));
  if (info->type() != "CSIPlugin") return std::nullopt;
  // The registrar logs the reason and restarts.
  const auto reject = [&](const std::string& reason) {
    const auto notified = welcome(socket, reason);
    return tl::unexpected(notified ? reason : reason + "; the plugin was not notified: " + notified.error().message());
  };
  auto& versions = info->supported_versions();
  if (std::ranges::none_of(versions, [](auto& v) { return v.starts_with("1.") || v.starts_with("v1."); }))
    return reject(fmt::format("driver {} does not support version 1 of the Container Storage Interface", info->name()));
  driver out;
  out.about.name = info->name();
  out.endpoint = info->endpoint().empty() ? socket : info->endpoint();
  out.client = std::make_shared<net::csi::client>(out.endpoint);
  auto node = out.client->call(v1::NodeGetInfoRequest{});
  if (!node) return reject(node.error().message());
  out.about.node_id = node->node_id();
  out.about.volumes_max = node->max_volumes_per_node();
  auto& segments = node->accessible_topology().segments();
  out.about.topology = {segments.begin(), segments.end()};
  auto can = out.client->call(v1::NodeGetCapabilitiesRequest{});
  if (!can) return reject(can.error().message());
  using rpc = v1::NodeServiceCapability::RPC;
  for (auto& each : can->capabilities()) {
    auto type = each.rpc().type();
    out.stages |= type == rpc::STAGE_UNSTAGE_VOLUME;
    out.expands |= type == rpc::EXPAND_VOLUME;
    out.mounts_group |= type == rpc::VOLUME_MOUNT_GROUP;
    out.counts_writers |= type == rpc::SINGLE_NODE_MULTI_WRITER;
  }
  return out;
}

error_or<> welcome(const std::string& socket, const std::string& problem) {
  net::csi::registration::RegistrationStatus status;
  status.set_plugin_registered(problem.empty());
  status.set_error(problem);
  if (const auto done = net::csi::client(socket).call(status); !done) return tl::unexpected(done.error());
  return {};
}

error_or<> stage(const mount_order& o, bool already_staged) {
  return guarded<void>([&]() -> error_or<> {
    auto handle = handle_in(o);
    auto& name = o.by->about.name;
    bool persistent = o.use->what.claim != nullptr;
    // First of all, so that whatever happens next is undone when the pod ends.
    const auto directory = directory_of(*o.use);
    create_record(directory, target_of(directory),
                  {{"attachmentID", volumes::attachment_name(handle, name, o.node)},
                   {"driverName", name},
                   {"nodeName", o.node},
                   {"specVolID", o.use->what.volume->name()},
                   {"volumeHandle", handle},
                   {"volumeLifecycleMode", persistent ? "Persistent" : "Ephemeral"}});
    if (!persistent) return {};
    auto place = place_of(o.home, name, handle);
    create_record(place, stage_of(place), {{"driverName", name}, {"volumeHandle", handle}});
    fs::create_directories(holders_of(place));
    if (is_reserved_by_another_pod(o, holders_of(place)))
      return failure("volume uses the ReadWriteOncePod access mode and is already in use by another pod");
    kubelet::write_file(fmt::format("{}/{}", holders_of(place), o.use->pod->uid()), "", 0600);
    if (!o.by->stages || already_staged) return {};
    if (auto created = create_mount_point(stage_of(place)); !created) return created;
    v1::NodeStageVolumeRequest r;
    r.set_volume_id(handle);
    r.set_staging_target_path(for_driver(o, stage_of(place)));
    describe(*r.mutable_volume_capability(), o);
    fill(*r.mutable_publish_context(), o.attached);
    fill(*r.mutable_secrets(), o.secrets);
    fill(*r.mutable_volume_context(), attributes_of(*o.use->what.volume));
    return mount_and_record(*o.by, r, place);
  });
}

error_or<std::string> publish(const mount_order& o) {
  return guarded<std::string>([&]() -> error_or<std::string> {
    auto handle = handle_in(o);
    auto target = target_of(directory_of(*o.use));
    v1::NodePublishVolumeRequest r;
    r.set_volume_id(handle);
    r.set_target_path(for_driver(o, target));
    if (o.by->stages && o.use->what.claim)
      r.set_staging_target_path(for_driver(o, stage_of(place_of(o.home, o.by->about.name, handle))));
    describe(*r.mutable_volume_capability(), o);
    r.set_readonly(o.use->what.read_only);
    fill(*r.mutable_publish_context(), o.attached);
    fill(*r.mutable_secrets(), o.secrets);
    fill(*r.mutable_volume_context(), attributes_of(*o.use->what.volume));
    fill(*r.mutable_volume_context(), o.about);
    if (o.rules.pod_info) fill(*r.mutable_volume_context(), pod_attributes(o));
    if (auto done = mount_and_record(*o.by, r, directory_of(*o.use)); !done) return tl::unexpected(done.error());
    if (volumes::is_block(*o.use->what.volume)) link_device(*o.use);
    if (!volumes::is_block(*o.use->what.volume) && !group_by_driver(o) &&
        volumes::takes_group(o.rules, *o.use->what.volume))
      kubelet::give_to_group(target, *o.use, o.stop);
    return target;
  });
}

error_or<> grow(const mount_order& o) {
  if (!o.by->expands) return {};
  auto handle = handle_in(o);
  v1::NodeExpandVolumeRequest r;
  r.set_volume_id(handle);
  r.set_volume_path(for_driver(o, target_of(directory_of(*o.use))));
  r.mutable_capacity_range()->set_required_bytes(volumes::capacity_of(*o.use->what.volume).value());
  if (o.by->stages) r.set_staging_target_path(for_driver(o, stage_of(place_of(o.home, o.by->about.name, handle))));
  describe(*r.mutable_volume_capability(), o);
  fill(*r.mutable_secrets(), o.secrets);
  if (auto done = o.by->client->call(r); !done) return tl::unexpected(std::move(done.error()));
  return {};
}

std::vector<held_volume> held_by(const std::string& pod_directory) {
  std::vector<held_volume> out;
  std::error_code ignored;
  for (auto& entry : fs::directory_iterator(pod_directory + "/volumes/kubernetes.io~csi", ignored)) {
    auto record = read_record(entry.path().string());
    held_volume v{std::string(api::string_at(record, {"driverName"})),
                  std::string(api::string_at(record, {"volumeHandle"})), entry.path().string(),
                  fs::path(pod_directory).filename().string()};
    v.persistent = api::string_at(record, {"volumeLifecycleMode"}) != "Ephemeral";
    // Without a record and a mount point, the node stopped before it called the driver.
    if (!v.driver.empty() || has_mount_point(target_of(v.directory))) out.push_back(std::move(v));
  }
  return out;
}

error_or<bool> release(const std::string& home, const held_volume& volume, const driver* by) {
  return guarded<bool>([&]() -> error_or<bool> {
    const kubelet::standard_directory standard(home);
    // The bind mount of a subPath would keep the file system in use while the driver disconnects its device.
    const auto sub_paths = volume.pod + "/containers";
    const auto unmounted = net::owned::directory(home + "/pods").unmount(sub_paths).and_then([&] {
      return standard.unmount_pod(sub_paths);
    });
    if (!unmounted) return tl::unexpected(unmounted.error());
    if (!remove_if_never_mounted(volume.directory, target_of(volume.directory))) {
      if (!by) return tl::unexpected(unregistered(volume.driver));
      v1::NodeUnpublishVolumeRequest r;
      r.set_volume_id(volume.handle);
      r.set_target_path(standard.path_for_plugin(target_of(volume.directory), by->endpoint));
      if (auto done = by->client->call(r); !done) return tl::unexpected(std::move(done.error()));
      remove_empty(target_of(volume.directory));
    }
    auto place = place_of(home, volume.driver, volume.handle);
    bool last = false;
    if (volume.persistent) {
      remove_empty(fmt::format("{}/{}", holders_of(place), volume.pod));
      last = !fs::exists(holders_of(place)) || fs::is_empty(holders_of(place));
    }
    if (last && !remove_if_never_mounted(place, stage_of(place)) && (!by || by->stages)) {
      if (!by) return tl::unexpected(unregistered(volume.driver));
      v1::NodeUnstageVolumeRequest u;
      u.set_volume_id(volume.handle);
      u.set_staging_target_path(standard.path_for_plugin(stage_of(place), by->endpoint));
      if (auto done = by->client->call(u); !done) return tl::unexpected(std::move(done.error()));
      remove_empty(stage_of(place));
    }
    if (last)
      for (auto& path : {holders_of(place), place + std::string(record_name), place})
        remove_empty(path);
    // Last, so that a step that failed is repeated.
    remove_empty(volume.directory + std::string(record_name));
    remove_empty(volume.directory);
    return last;
  });
}

std::vector<std::string> held_here(const std::string& home) {
  std::vector<std::string> out;
  std::error_code ignored;
  for (auto& by : fs::directory_iterator(home + "/plugins/kubernetes.io/csi", ignored))
    for (auto& place : fs::directory_iterator(by.path(), ignored))
      if (auto record = read_record(place.path().string()); !record.empty())
        out.push_back(
            volumes::unique_name(api::string_at(record, {"driverName"}), api::string_at(record, {"volumeHandle"})));
  return out;
}

} // namespace troupe::actors::csi
