#include "policies/coverage/missing.hpp"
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
bool sctp(const json::value& value) { return text_of(value) == "SCTP"; }
bool has_topology_mode(const json::value& value) {
  return any_member(value, [](auto key) { return key == "service.kubernetes.io/topology-mode"; });
}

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
    {"Pod", "spec.resourceClaims", filled, "is not looked at; the pods start without the devices",
     "allocates devices, pods wait for them", ""},
    {"Pod", "spec.volumes[]", unknown_source, "no such volume can be mounted; the pods wait in ContainerCreating",
     "mounts it",
     "all others but claims, `csi`, `nfs`, `iscsi`, `image` and the six kinds that the kubelet fills itself"},
    {"Pod", "spec.volumes[].projected.sources[].clusterTrustBundle", nullptr, "is left out; the file is missing",
     "writes the bundle", ""},
    {"Service", "spec.trafficDistribution", filled, "is not looked at; all endpoints get the same share",
     "prefers near endpoints", ""},
    {"Service", "metadata.annotations", has_topology_mode,
     "service.kubernetes.io/topology-mode is not looked at; all endpoints get the same share", "prefers near endpoints",
     "`service.kubernetes.io/topology-mode`"},
    {"Service", "spec.ports[].protocol", sctp, "SCTP is not forwarded", "forwards it", "`SCTP`"},
    {"IPAddress", "", nullptr, "is only stored; the addresses of services are not among these objects",
     "has one for each address of a service", ""},
    {"ServiceCIDR", "", nullptr, "is only stored; services get addresses from the first range alone",
     "takes addresses from all ranges", ""},
    {"PersistentVolume", "spec", remote_volume, "nodes cannot mount it; the pods wait", "mounts it",
     "`fc`, `azureFile`, `flexVolume`"},
    {"ResourceClaim", "", nullptr, "is only stored; no devices are allocated", "allocates devices", ""},
    {"ResourceClaimTemplate", "", nullptr, "is only stored; nothing makes claims from it", "makes one for each pod",
     ""},
    {"DeviceClass", "", nullptr, "is only stored; no devices are allocated", "allocates devices", ""},
};

} // namespace

std::span<const missing> all_missing() noexcept { return table; }

} // namespace troupe::policies::coverage
