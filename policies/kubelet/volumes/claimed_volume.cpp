#include "policies/kubelet/volumes/claimed_volume.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

struct bound_pair {
  api::object_ptr claim, volume;
};

or_text<bound_pair> volume_behind(const api::object& pod, const std::string& claim_name, bool own,
                                  const object_source& source) {
  auto claim = source.claim ? source.claim(claim_name) : nullptr;
  if (!claim)
    return tl::unexpected(
        fmt::format("failed to fetch PVC from API server: persistentvolumeclaims \"{}\" not found", claim_name));
  auto* owner = claim->controller_owner();
  if (own && (!owner || api::string_at(*owner, {"uid"}) != pod.uid()))
    return tl::unexpected(fmt::format("PVC {}/{} was not created for pod {}/{} (pod is not owner)", pod.ns(),
                                      claim_name, pod.ns(), pod.name()));
  if (!volumes::is_bound(*claim)) return tl::unexpected(std::string("PVC is not bound"));
  auto name = api::string_at(claim->spec(), {"volumeName"});
  auto volume = source.persistent_volume ? source.persistent_volume(name) : nullptr;
  if (!volume)
    return tl::unexpected(
        fmt::format("failed to fetch PV \"{}\" from API server: persistentvolumes \"{}\" not found", name, name));
  if (!volumes::belongs_to(*volume, *claim))
    return tl::unexpected(fmt::format("PV \"{}\" is not bound to PVC {}/{}", name, pod.ns(), claim_name));
  return bound_pair{std::move(claim), std::move(volume)};
}

/// Why no container can use the volume as it wants to; empty if all can.
std::string wrong_mode(const api::object& pod, std::string_view name, const api::object& volume) {
  bool block = volumes::is_block(volume);
  auto list = block ? "volumeMounts" : "volumeDevices";
  for (auto& c : containers_of(pod))
    if (auto* used = api::array_at(*c.spec, {list}))
      if (std::ranges::any_of(*used, [&](auto& each) { return api::string_at(each, {"name"}) == name; }))
        return fmt::format("volume {} has volumeMode {}, but is specified in {}", name, block ? "Block" : "Filesystem",
                           list);
  return {};
}

/// Sources in a pod's own spec for which there are plugins.
constexpr std::string_view own_sources[] = {"csi", "nfs", "iscsi"};

/// A volume of the pod alone, as if somebody had made a PersistentVolume for it.
claimed_volume volume_of_pod(const api::object& pod, std::string_view kind, const api::json::object& source,
                             std::string name) {
  api::json::object own = source;
  if (kind == "csi") own["volumeHandle"] = volumes::inline_handle(pod.uid(), name);
  for (auto* reference : {"nodePublishSecretRef", "secretRef"})
    if (auto wanted = api::string_at(source, {reference, "name"}); !wanted.empty())
      own[reference] = api::json::object{{"namespace", pod.ns()}, {"name", wanted}};
  api::json::object spec{{"accessModes", api::json::array{"ReadWriteOnce"}}, {kind, std::move(own)}};
  auto volume = api::object::make({{"metadata", {{"name", name}}}, {"spec", std::move(spec)}});
  return {std::move(name), std::move(volume), api::bool_at(source, {"readOnly"})};
}

} // namespace

bool needs_plugin(const api::object& pod, const api::json::value& volume) {
  return std::ranges::any_of(own_sources, [&](auto kind) { return api::object_at(volume, {kind}); }) ||
         !claim_name_of(pod, volume).empty();
}

bool needs_plugins(const api::object& pod) {
  auto* all = api::array_at(pod.spec(), {"volumes"});
  return all && std::ranges::any_of(*all, [&](auto& each) { return needs_plugin(pod, each); });
}

std::string claim_name_of(const api::object& pod, const api::json::value& volume) {
  if (api::object_at(volume, {"ephemeral"})) return fmt::format("{}-{}", pod.name(), api::string_at(volume, {"name"}));
  return std::string(api::string_at(volume, {"persistentVolumeClaim", "claimName"}));
}

or_text<std::vector<claimed_volume>> claimed_volumes(const api::object& pod, const object_source& source) {
  std::vector<claimed_volume> out;
  auto* all = api::array_at(pod.spec(), {"volumes"});
  if (!all) return out;
  for (auto& each : *all) {
    std::string name(api::string_at(each, {"name"}));
    for (auto kind : own_sources)
      if (auto* own = api::object_at(each, {kind})) out.push_back(volume_of_pod(pod, kind, *own, name));
    auto claim = claim_name_of(pod, each);
    if (claim.empty()) continue;
    auto refuse = [&](std::string_view why) {
      return tl::unexpected(fmt::format("Unable to attach or mount volumes: unmounted volumes=[{}], unattached "
                                        "volumes=[], failed to process volumes=[{}]: {}",
                                        name, name, why));
    };
    auto found = volume_behind(pod, claim, api::object_at(each, {"ephemeral"}) != nullptr, source);
    if (!found) return refuse(fmt::format("error processing PVC {}/{}: {}", pod.ns(), claim, found.error()));
    if (auto why = wrong_mode(pod, name, *found->volume); !why.empty()) return refuse(why);
    bool read_only = api::bool_at(each, {"persistentVolumeClaim", "readOnly"});
    out.push_back({std::move(name), std::move(found->volume), read_only, std::move(found->claim)});
  }
  return out;
}

group_change group_change_of(const api::object& pod, const claimed_volume& volume) {
  // Directories of the host and of file servers belong to whoever made them, and a device has no files.
  auto& spec = volume.volume->spec();
  if (!volume_group(pod) || volume.read_only || api::find(spec, {"hostPath"}) || api::find(spec, {"nfs"}) ||
      volumes::is_block(*volume.volume))
    return group_change::none;
  auto policy = api::string_at(pod.spec(), {"securityContext", "fsGroupChangePolicy"});
  return policy == "OnRootMismatch" ? group_change::on_root_mismatch : group_change::always;
}

bool waits_for_growth(const claimed_volume& volume) {
  if (!volume.claim || !volumes::has_driver(*volume.volume)) return false;
  auto& status = volume.claim->status();
  auto stage = api::string_at(status, {"allocatedResourceStatuses", "storage"});
  if (stage == "NodeResizePending" || stage == "NodeResizeInProgress") return true;
  auto* conditions = api::array_at(status, {"conditions"});
  return conditions && std::ranges::any_of(*conditions, [](auto& each) {
           return api::string_at(each, {"type"}) == "FileSystemResizePending" &&
                  api::string_at(each, {"status"}) == "True";
         });
}

api::json::object grown_status(const claimed_volume& volume) {
  auto status = volume.claim->status();
  api::set_at(status, {"capacity", "storage"}, api::json::value(volumes::capacity_of(*volume.volume).text()));
  if (auto* all = status.if_contains("conditions"); all && all->is_array()) {
    auto& conditions = all->get_array();
    for (auto at = conditions.begin(); at != conditions.end();) {
      auto type = api::string_at(*at, {"type"});
      at = type == "FileSystemResizePending" || type == "Resizing" ? conditions.erase(at) : at + 1;
    }
  }
  status.erase("allocatedResourceStatuses");
  return status;
}

} // namespace troupe::policies::node
