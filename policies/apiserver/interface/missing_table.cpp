#include "policies/apiserver/interface/missing.hpp"
#include <algorithm>

namespace troupe::policies::coverage {

namespace {

namespace json = api::json;

std::string_view text_of(const json::value& value) {
  return value.is_string() ? std::string_view(value.get_string()) : std::string_view();
}

template <class Wanted> bool any_member(const json::value& value, Wanted wanted) {
  auto* object = value.if_object();
  return object &&
         std::any_of(object->begin(), object->end(), [&](auto& m) { return wanted(std::string_view(m.key())); });
}

bool sctp(const json::value& value) { return text_of(value) == "SCTP"; }

bool is_mount_option(const json::value& value) { return text_of(value) == "MountOption"; }

/// Many charts set empty options.
bool has_selinux_label(const json::value& value) { return value.is_object() && !value.get_object().empty(); }
constexpr std::string_view no_selinux_labels = "SELinux labels are not applied to containers or volumes";

/// A volume has a name and one source.
bool unknown_source(const json::value& value) {
  constexpr std::string_view known[] = {
      "name",      "emptyDir", "hostPath", "configMap", "secret", "downwardAPI", "projected", "persistentVolumeClaim",
      "ephemeral", "csi",      "nfs",      "iscsi",     "image"};
  return any_member(value,
                    [&](auto name) { return std::find(std::begin(known), std::end(known), name) == std::end(known); });
}

/// A PersistentVolume says in its spec where the data is.
bool remote_volume(const json::value& value) {
  constexpr std::string_view remote[] = {"fc", "azureFile", "flexVolume"};
  return any_member(
      value, [&](auto name) { return std::find(std::begin(remote), std::end(remote), name) != std::end(remote); });
}

constexpr missing table[] = {
    {"Pod", "spec.volumes[]", unknown_source, "this volume type cannot be mounted; the pods stay in ContainerCreating",
     "mounts it",
     "any type except `configMap`, `csi`, `downwardAPI`, `emptyDir`, `ephemeral`, `hostPath`, `image`, `iscsi`, "
     "`nfs`, `persistentVolumeClaim`, `projected` and `secret`"},
    {"Pod", "spec.securityContext.seLinuxOptions", has_selinux_label, no_selinux_labels,
     "applies them on hosts with SELinux", "", true},
    {"Pod", "spec.containers[].securityContext.seLinuxOptions", has_selinux_label, no_selinux_labels,
     "applies them on hosts with SELinux", "", true},
    {"Pod", "spec.securityContext.seLinuxChangePolicy", is_mount_option,
     "volumes are not mounted with an SELinux context", "mounts them with `-o context`", "`MountOption`", true},
    {"Service", "spec.ports[].protocol", sctp, "SCTP is not forwarded", "forwards it", "`SCTP`"},
    {"PersistentVolume", "spec", remote_volume, "nodes cannot mount it; the pods wait", "mounts it",
     "`fc`, `azureFile`, `flexVolume`"},
    {"ResourceSlice", "spec.devices[].nodeAllocatableResourceMappings", nullptr,
     "is ignored; the device uses none of the node's resources", "needs a feature gate for it", ""},
};

} // namespace

std::span<const missing> all_missing() noexcept { return table; }

} // namespace troupe::policies::coverage
