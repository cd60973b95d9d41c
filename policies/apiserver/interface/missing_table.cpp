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

bool filled(const json::value& value) {
  auto* list = value.if_array();
  return list ? !list->empty() : !text_of(value).empty();
}
bool is_true(const json::value& value) { return value.is_bool() && value.get_bool(); }
bool evicts(const json::value& value) { return text_of(value) == "NoExecute"; }
bool sctp(const json::value& value) { return text_of(value) == "SCTP"; }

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
    {"Service", "spec.ports[].protocol", sctp, "SCTP is not forwarded", "forwards it", "`SCTP`"},
    {"PersistentVolume", "spec", remote_volume, "nodes cannot mount it; the pods wait", "mounts it",
     "`fc`, `azureFile`, `flexVolume`"},
    {"DeviceClass", "spec.extendedResourceName", filled, "is ignored; pods that request the resource wait",
     "allocates devices of the class", ""},
    {"ResourceClaim", "spec.devices.requests[].exactly.capacity", nullptr, "the claim is not allocated; its pods wait",
     "allocates a part of a device", ""},
    {"ResourceSlice", "spec.devices[].consumesCounters", filled, "the device is not allocated",
     "allocates partitions that do not overlap", ""},
    {"ResourceSlice", "spec.devices[].allowMultipleAllocations", is_true, "the device is not allocated",
     "shares it among claims", ""},
    {"ResourceSlice", "spec.devices[].bindingConditions", filled, "the device is not allocated",
     "binds the pod when they are true", ""},
    {"ResourceSlice", "spec.devices[].taints[].effect", evicts, "blocks new claims; pods that use the device stay",
     "also evicts those pods", "`NoExecute`"},
};

} // namespace

std::span<const missing> all_missing() noexcept { return table; }

} // namespace troupe::policies::coverage
