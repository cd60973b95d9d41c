#include "policies/api/list_index.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <map>
#include <set>

namespace troupe::policies::validation {

namespace {

/// The mounts or the devices of a container.
struct volume_uses {
  volume_uses(const json::array* list, std::string_view path) : by_name(list, {"name"}), by_path(list, {path}) {}
  api::list_index by_name, by_path;
};

void check_sub_paths(report& out, const field_path& list, const corev1::volume_mount_field& mount) {
  const auto path = mount.sub_path(), expression = mount.sub_path_expr();
  if (!path.empty()) check_local_path(out, list / "subPath", *path);
  if (expression.empty()) return;
  if (!path.empty()) out.invalid(expression, "subPathExpr and subPath are mutually exclusive");
  check_local_path(out, list / "subPathExpr", *expression);
}

void check_modes(report& out, const field_path& list, const corev1::volume_mount_field& mount, bool privileged) {
  const auto propagation = mount.mount_propagation();
  if (propagation.is_set()) {
    check_supported(out, list / "mountPropagation", *propagation, {"Bidirectional", "HostToContainer", "None"});
    if (propagation == "Bidirectional" && !privileged)
      out.forbidden(list / "mountPropagation",
                    "Bidirectional mount propagation is available only to privileged containers");
  }
  if (!mount.recursive_read_only().is_set()) return;
  auto recursive = *mount.recursive_read_only();
  auto at = list / "recursiveReadOnly";
  if (recursive == "Enabled" || recursive == "IfPossible") {
    if (!*mount.read_only()) out.forbidden(at, "may only be specified when readOnly is true");
    if (!propagation.empty() && propagation != "None")
      out.forbidden(at, "may only be specified when mountPropagation is None or not specified");
  } else if (recursive != "Disabled") {
    out.not_supported(at, recursive, {"Disabled", "Enabled", "IfPossible"});
  }
}

void check_device(report& out, const corev1::volume_device_field& device, const pod_view& pod,
                  const volume_uses& mounts) {
  const auto name = device.name(), path = device.device_path();
  check_required(out, name);
  auto volume = pod.volumes.find(*name);
  if (volume == pod.volumes.end())
    out.not_found(name);
  else if (!volume->second->contains("persistentVolumeClaim") && !volume->second->contains("ephemeral"))
    out.invalid(name, "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode");
  check_required(out, path);
  api::field_errors steps;
  report backsteps(steps);
  check_no_backsteps(backsteps, device, *path);
  if (!steps.empty()) out.invalid(path, "can not contain backsteps ('..')");
  if (mounts.by_name.find(*name)) out.invalid(name, "must not already exist in volumeMounts");
  if (mounts.by_path.find(*path)) out.invalid(path, "must not already exist as a path in volumeMounts");
}

} // namespace

void check_mounts(report& out, const corev1::container_field& container, const pod_view& pod) {
  const auto mounts = container.volume_mounts();
  const auto devices = container.volume_devices();
  if (mounts.empty() && devices.empty()) return;
  const volume_uses as_device(devices.if_array(), "devicePath"), as_mount(mounts.if_array(), "mountPath");
  bool privileged = *container.security_context().privileged();
  std::set<std::string_view> points;
  for (const auto& mount : mounts) {
    const auto name = mount.name(), path = mount.mount_path();
    check_required(out, name);
    auto volume = pod.volumes.find(*name);
    if (volume == pod.volumes.end()) out.not_found(name);
    check_required(out, path);
    if (!points.insert(*path).second) out.invalid(path, "must be unique");
    if (as_device.by_name.find(*name)) out.invalid(name, "must not already exist in volumeDevices");
    if (as_device.by_path.find(*path)) out.invalid(path, "must not already exist as a path in volumeDevices");
    check_sub_paths(out, mounts, mount);
    check_modes(out, mounts, mount, privileged);
  }
  std::set<std::string_view> names, paths;
  for (const auto& device : devices) {
    const auto name = device.name(), path = device.device_path();
    if (!name.empty() && !names.insert(*name).second) out.invalid(name, "must be unique");
    if (!paths.insert(*path).second) out.invalid(path, "must be unique");
    check_device(out, device, pod, as_mount);
  }
}

} // namespace troupe::policies::validation
