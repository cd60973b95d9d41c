#include "policies/kubelet/volumes/claimed_volume.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

constexpr std::array<std::string_view, 4> resize_conditions{"Resizing", "FileSystemResizePending",
                                                            "ControllerResizeError", "NodeResizeError"};

struct bound_pair {
  api::object_ptr claim, volume;
};

error_or<bound_pair> volume_behind(corev1::pod pod, const std::string& claim_name, bool own,
                                   const object_source& source) {
  auto claim = source.claim ? source.claim(claim_name) : nullptr;
  if (!claim)
    return failure(
        fmt::format("failed to fetch PVC from API server: persistentvolumeclaims \"{}\" not found", claim_name));
  if (own && (!claim->controller_owner() || metav1::owner_reference(claim->controller_owner()).uid() != pod.uid()))
    return failure(fmt::format("PVC {}/{} was not created for pod {}/{} (pod is not owner)", pod.ns(), claim_name,
                               pod.ns(), pod.name()));
  if (!volumes::is_bound(*claim)) return failure("PVC is not bound");
  auto name = corev1::persistent_volume_claim(*claim).spec().volume_name();
  auto volume = source.persistent_volume ? source.persistent_volume(name) : nullptr;
  if (!volume)
    return failure(
        fmt::format("failed to fetch PV \"{}\" from API server: persistentvolumes \"{}\" not found", name, name));
  if (!volumes::belongs_to(*volume, *claim))
    return failure(fmt::format("PV \"{}\" is not bound to PVC {}/{}", name, pod.ns(), claim_name));
  // After a restore onto another node, this node can still have the old directory, which no backup reads.
  if (const auto home = volumes::node_of(*volume);
      volumes::is_local(*volume) && !home.empty() && !pod.spec().node_name().empty() && pod.spec().node_name() != home)
    return failure(fmt::format("PV \"{}\" is on node {}; delete the pod, so that it can run there", name, home));
  return bound_pair{std::move(claim), std::move(volume)};
}

/// Fails if a container mounts a block volume, or uses a file system as a device.
error_or<> check_volume_mode_usage(corev1::pod pod, std::string_view name, const api::object& volume) {
  bool block = volumes::is_block(volume);
  const auto uses_it = [&](auto each) { return each.name() == name; };
  for (auto& c : containers_of(pod))
    if (block ? std::ranges::any_of(c.spec.volume_mounts(), uses_it)
              : std::ranges::any_of(c.spec.volume_devices(), uses_it))
      return failure(fmt::format("volume {} has volumeMode {}, but is specified in {}", name,
                                 block ? "Block" : "Filesystem", block ? "volumeMounts" : "volumeDevices"));
  return {};
}

bool is_inline(corev1::volume volume) { return volume.csi() || volume.nfs() || volume.iscsi(); }

/// Presents an inline volume as a PersistentVolume, whose sources have the same fields and a few more.
claimed_volume inline_volume(corev1::pod pod, corev1::volume volume) {
  api::json::object body;
  corev1::persistent_volume_editor(body).metadata().set_name(volume.name());
  const auto spec = corev1::persistent_volume_editor(body).spec();
  spec.add_to_access_modes("ReadWriteOnce");
  if (const auto csi = volume.csi()) {
    spec.set_csi(csi.document()).csi().set_volume_handle(volumes::inline_handle(pod.uid(), volume.name()));
    if (!csi.node_publish_secret_ref().name().empty()) spec.csi().node_publish_secret_ref().set_namespace(pod.ns());
  } else if (const auto iscsi = volume.iscsi()) {
    spec.set_iscsi(iscsi.document());
    if (!iscsi.secret_ref().name().empty()) spec.iscsi().secret_ref().set_namespace(pod.ns());
  } else {
    spec.set_nfs(volume.nfs());
  }
  const bool read_only =
      volume.csi().read_only().value_or(false) || volume.iscsi().read_only() || volume.nfs().read_only();
  return {std::string(volume.name()), api::object::make(std::move(body)), read_only};
}

} // namespace

bool needs_plugin(corev1::pod pod, corev1::volume volume) {
  return is_inline(volume) || !claim_name_of(pod, volume).empty();
}

bool needs_plugins(corev1::pod pod) {
  return std::ranges::any_of(pod.spec().volumes(), [&](auto each) { return needs_plugin(pod, each); });
}

std::string claim_name_of(corev1::pod pod, corev1::volume volume) {
  if (volume.ephemeral()) return fmt::format("{}-{}", pod.name(), volume.name());
  return std::string(volume.persistent_volume_claim().claim_name());
}

error_or<std::vector<claimed_volume>> claimed_volumes(corev1::pod pod, const object_source& source) {
  std::vector<claimed_volume> out;
  for (auto each : pod.spec().volumes()) {
    std::string name(each.name());
    if (is_inline(each)) out.push_back(inline_volume(pod, each));
    auto claim = claim_name_of(pod, each);
    if (claim.empty()) continue;
    auto refuse = [&](std::string_view why) {
      return failure(fmt::format("Unable to attach or mount volumes: unmounted volumes=[{}], unattached "
                                 "volumes=[], failed to process volumes=[{}]: {}",
                                 name, name, why));
    };
    auto found = volume_behind(pod, claim, static_cast<bool>(each.ephemeral()), source);
    if (!found) return refuse(fmt::format("error processing PVC {}/{}: {}", pod.ns(), claim, found.error()));
    if (auto valid = check_volume_mode_usage(pod, name, *found->volume); !valid) return refuse(valid.error().message());
    bool read_only = each.persistent_volume_claim().read_only();
    out.push_back({std::move(name), std::move(found->volume), read_only, std::move(found->claim)});
  }
  return out;
}

group_change group_change_of(corev1::pod pod, const claimed_volume& volume) {
  // Directories of the host and of file servers belong to whoever made them, and a device has no files.
  const auto spec = corev1::persistent_volume(*volume.volume).spec();
  if (!volume_group(pod) || volume.read_only || spec.host_path() || spec.nfs() || volumes::is_block(*volume.volume))
    return group_change::none;
  auto policy = pod.spec().security_context().fs_group_change_policy().value_or("");
  return policy == "OnRootMismatch" ? group_change::on_root_mismatch : group_change::always;
}

bool waits_for_growth(const claimed_volume& volume) {
  if (!volume.claim || volume.read_only) return false;
  const corev1::persistent_volume_claim_status status(volume.claim->status());
  const auto stage = status.allocated_resource_statuses()["storage"];
  // The condition remains after an expansion has failed, so it applies only if the resizer reports no resize status.
  const bool pending = stage.empty() ? api::is_condition_true(status.conditions(), "FileSystemResizePending")
                                     : stage == "NodeResizePending" || stage == "NodeResizeInProgress";
  if (volumes::has_driver(*volume.volume)) return pending;
  const corev1::persistent_volume persistent(*volume.volume);
  if (!persistent.spec().local() || !volumes::is_mounted_by_host(persistent)) return false;
  // A local volume has no resizer: the administrator enlarges the disk and then the PersistentVolume.
  const auto capacity = volumes::capacity_of(*volume.volume), reported = status.capacity()["storage"];
  return (!reported.zero() && capacity > reported) || (pending && capacity >= volumes::request_of(*volume.claim));
}

api::json::object grown_status(const claimed_volume& volume) {
  auto status = volume.claim->status();
  const corev1::persistent_volume_claim_status_editor edit(status);
  edit.set_in_capacity("storage", volumes::capacity_of(*volume.volume)).clear_allocated_resource_statuses();
  api::json::array kept;
  for (auto condition : edit.view().conditions())
    if (std::ranges::find(resize_conditions, condition.type()) == resize_conditions.end())
      kept.push_back(condition.document());
  if (!edit.view().conditions().empty()) edit.set_conditions(kept);
  return status;
}

std::vector<std::int64_t> groups_of_volumes(corev1::pod pod, const object_source& source) {
  std::vector<std::int64_t> out;
  for (const auto& each : claimed_volumes(pod, source).value_or(std::vector<claimed_volume>())) {
    const std::string text(corev1::persistent_volume(*each.volume).annotations()["pv.beta.kubernetes.io/gid"]);
    if (const auto group = text::parse_integer<std::uint32_t>(text)) out.push_back(*group);
  }
  return out;
}

} // namespace troupe::policies::node
