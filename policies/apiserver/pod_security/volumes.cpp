#include "policies/apiserver/pod_security/checks.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::pod_security {

namespace {

constexpr std::string_view harmless_types[] = {"configMap", "csi",   "downwardAPI",           "emptyDir",
                                               "ephemeral", "image", "persistentVolumeClaim", "projected",
                                               "secret"};
/// In the order in which Kubernetes looks for them.
constexpr std::string_view restricted_types[] = {"hostPath",
                                                 "gcePersistentDisk",
                                                 "awsElasticBlockStore",
                                                 "gitRepo",
                                                 "nfs",
                                                 "iscsi",
                                                 "glusterfs",
                                                 "rbd",
                                                 "flexVolume",
                                                 "cinder",
                                                 "cephfs",
                                                 "flocker",
                                                 "fc",
                                                 "azureFile",
                                                 "vsphereVolume",
                                                 "quobyte",
                                                 "azureDisk",
                                                 "photonPersistentDisk",
                                                 "portworxVolume",
                                                 "scaleIO",
                                                 "storageos"};

bool has_source(const json::object& volume, std::string_view type) {
  auto* source = volume.if_contains(type);
  return source && !source->is_null();
}

} // namespace

verdict host_path_volumes(const subject& pod) {
  names volumes;
  for (const auto volume : pod.spec.volumes())
    if (volume.host_path()) volumes.emplace_back(volume.name());
  if (volumes.empty()) return {};
  return violation{"hostPath volumes", counted("volume", "volumes", volumes)};
}

verdict restricted_volumes(const subject& pod) {
  names volumes;
  sorted_names types;
  for (const auto volume : pod.spec.volumes()) {
    auto there = [&](std::string_view type) { return has_source(volume.document(), type); };
    if (std::any_of(std::begin(harmless_types), std::end(harmless_types), there)) continue;
    volumes.emplace_back(volume.name());
    auto type = std::find_if(std::begin(restricted_types), std::end(restricted_types), there);
    types.emplace(type == std::end(restricted_types) ? "unknown" : *type);
  }
  if (volumes.empty()) return {};
  return violation{
      "restricted volume types",
      fmt::format("{} {} {} {}", counted("volume", "volumes", volumes), volumes.size() == 1 ? "uses" : "use",
                  types.size() == 1 ? "restricted volume type" : "restricted volume types", in_quotes(types))};
}

} // namespace troupe::policies::pod_security
