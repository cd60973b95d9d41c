#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"

// Shared by PersistentVolume and PersistentVolumeClaim.
namespace troupe::policies::kinds {

inline json::value volume_phase(const row& r) {
  if (find(r.body, {"metadata", "deletionTimestamp"})) return "Terminating";
  return json::value(string_at(r.body, {"status", "phase"}));
}

inline json::value volume_class(const row& r) {
  auto beta = string_at(r.body, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"});
  return json::value(beta.empty() ? string_at(r.body, {"spec", "storageClassName"}) : beta);
}

constexpr column class_column{"StorageClass", "string", "", 0, "Name of the StorageClass.", volume_class};

constexpr column attributes_column{
    "VolumeAttributesClass", "string", "", 0, "Name of the VolumeAttributesClass.", [](const row& r) {
      return text_or(r.body, {"spec", "volumeAttributesClassName"}, "<unset>");
    }};

constexpr column mode_column{"VolumeMode", "string", "", 1, "File system or raw block device.", [](const row& r) {
                               return text_or(r.body, {"spec", "volumeMode"}, "<unset>");
                             }};

} // namespace troupe::policies::kinds
