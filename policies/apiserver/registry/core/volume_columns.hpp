#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"

// Shared by PersistentVolume and PersistentVolumeClaim.
namespace troupe::policies::kinds {

inline json::value volume_phase(const row& r) {
  if (corev1::persistent_volume(r.body).deleting()) return "Terminating";
  return json::value(corev1::persistent_volume(r.body).status().phase());
}

inline json::value volume_class(const row& r) {
  const auto beta = corev1::persistent_volume(r.body).annotations()["volume.beta.kubernetes.io/storage-class"];
  return json::value(non_empty_or(beta, corev1::persistent_volume(r.body).spec().storage_class_name()));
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
