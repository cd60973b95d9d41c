#include "policies/apiserver/printing/cells.hpp"
#include <fmt/format.h>

namespace troupe::policies::printing {

namespace {

using api::array_at, api::bool_at, api::find, api::int_at, api::object_at, api::string_at;

json::value volume_phase(const row& r) {
  if (find(r.body, {"metadata", "deletionTimestamp"})) return "Terminating";
  return json::value(string_at(r.body, {"status", "phase"}));
}

json::value volume_class(const row& r) {
  auto beta = string_at(r.body, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"});
  return json::value(beta.empty() ? string_at(r.body, {"spec", "storageClassName"}) : beta);
}

json::value volume_claim(const row& r) {
  auto* claim = object_at(r.body, {"spec", "claimRef"});
  if (!claim) return "";
  return json::value(fmt::format("{}/{}", string_at(*claim, {"namespace"}), string_at(*claim, {"name"})));
}

constexpr column class_column{"StorageClass", "string", "", 0, "Name of the StorageClass.", volume_class};
constexpr column attributes_column{
  "VolumeAttributesClass", "string", "", 0, "Name of the VolumeAttributesClass.",
  [](const row& r) { return text_or(r.body, {"spec", "volumeAttributesClassName"}, "<unset>"); }};
constexpr column mode_column{"VolumeMode", "string", "", 1, "File system or raw block device.",
                             [](const row& r) { return text_or(r.body, {"spec", "volumeMode"}, "<unset>"); }};

constexpr column volume_columns[] = {
  name_column,
  {"Capacity", "string", "", 0, "Size of the volume.",
   [](const row& r) { return json::value(scalar_text(find(r.body, {"spec", "capacity", "storage"}), "0")); }},
  {"Access Modes", "string", "", 0, "Access modes of the volume.",
   [](const row& r) { return json::value(access_modes(array_at(r.body, {"spec", "accessModes"}))); }},
  {"Reclaim Policy", "string", "", 0, "Reclaim policy of the volume.",
   [](const row& r) { return json::value(string_at(r.body, {"spec", "persistentVolumeReclaimPolicy"})); }},
  {"Status", "string", "", 0, "Phase of the volume.", volume_phase},
  {"Claim", "string", "", 0, "Claim that the volume is bound to.", volume_claim},
  class_column,
  attributes_column,
  {"Reason", "string", "", 0, "Reason for the volume's phase.",
   [](const row& r) { return json::value(string_at(r.body, {"status", "reason"})); }},
  age_column,
  mode_column,
};

bool bound(const row& r) { return !string_at(r.body, {"spec", "volumeName"}).empty(); }

constexpr column claim_columns[] = {
  name_column,
  {"Status", "string", "", 0, "Phase of the claim.", volume_phase},
  {"Volume", "string", "", 0, "Volume that the claim is bound to.",
   [](const row& r) { return json::value(string_at(r.body, {"spec", "volumeName"})); }},
  {"Capacity", "string", "", 0, "Size of the volume.",
   [](const row& r) {
     return json::value(bound(r) ? scalar_text(find(r.body, {"status", "capacity", "storage"}), "0") : std::string());
   }},
  {"Access Modes", "string", "", 0, "Access modes of the bound volume.",
   [](const row& r) {
     return json::value(bound(r) ? access_modes(array_at(r.body, {"status", "accessModes"})) : std::string());
   }},
  class_column,
  attributes_column,
  age_column,
  mode_column,
};

json::value class_name(const row& r) {
  std::string out(string_at(r.body, {"metadata", "name"}));
  for (auto key : {"storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class"})
    if (string_at(r.body, {"metadata", "annotations", key}) == "true") return json::value(out + " (default)");
  return json::value(out);
}

constexpr column storage_class_columns[] = {
  {"Name", "string", "name", 0, "Name of the object.", class_name},
  {"Provisioner", "string", "", 0, "Provisioner that creates the volumes.",
   [](const row& r) { return json::value(string_at(r.body, {"provisioner"})); }},
  {"ReclaimPolicy", "string", "", 0, "Reclaim policy of new volumes.",
   [](const row& r) { return text_or(r.body, {"reclaimPolicy"}, "Delete"); }},
  {"VolumeBindingMode", "string", "", 0, "When claims are provisioned and bound.",
   [](const row& r) { return text_or(r.body, {"volumeBindingMode"}, "Immediate"); }},
  {"AllowVolumeExpansion", "string", "", 0, "Whether volumes can be expanded.",
   [](const row& r) { return json::value(bool_at(r.body, {"allowVolumeExpansion"})); }},
  age_column,
};

json::value audiences(const row& r) {
  auto* requests = array_at(r.body, {"spec", "tokenRequests"});
  if (!requests) return "<unset>";
  std::vector<std::string_view> out;
  for (auto& request : *requests) out.push_back(string_at(request, {"audience"}));
  return json::value(fmt::format("{}", fmt::join(out, ",")));
}

json::value lifecycle_modes(const row& r) {
  std::vector<std::string> out;
  if (auto* modes = array_at(r.body, {"spec", "volumeLifecycleModes"}))
    for (auto& mode : *modes) out.push_back(scalar_text(&mode, ""));
  return json::value(out.empty() ? "<none>" : fmt::format("{}", fmt::join(out, ",")));
}

constexpr column driver_columns[] = {
  name_column,
  {"AttachRequired", "boolean", "", 0, "Whether volumes are attached to a node first.",
   [](const row& r) { return json::value(bool_at(r.body, {"spec", "attachRequired"}, true)); }},
  {"PodInfoOnMount", "boolean", "", 0, "Whether the driver receives pod information on mount.",
   [](const row& r) { return json::value(bool_at(r.body, {"spec", "podInfoOnMount"})); }},
  {"StorageCapacity", "boolean", "", 0, "Whether the scheduler considers the driver's capacity.",
   [](const row& r) { return json::value(bool_at(r.body, {"spec", "storageCapacity"})); }},
  {"TokenRequests", "string", "", 0, "Audiences of the tokens that the driver gets.", audiences},
  {"RequiresRepublish", "boolean", "", 0, "Whether volumes are republished periodically.",
   [](const row& r) { return json::value(bool_at(r.body, {"spec", "requiresRepublish"})); }},
  {"Modes", "string", "", 0, "Volume lifecycle modes that the driver supports.", lifecycle_modes},
  age_column,
};

constexpr column csi_node_columns[] = {
  name_column,
  {"Drivers", "integer", "", 0, "Number of drivers on the node.",
   [](const row& r) -> json::value { return count_at(r.body, {"spec", "drivers"}); }},
  age_column,
};

constexpr column attachment_columns[] = {
  name_column,
  {"Attacher", "string", "name", 0, "Driver that attaches the volume.",
   [](const row& r) { return json::value(string_at(r.body, {"spec", "attacher"})); }},
  {"PV", "string", "", 0, "Volume.",
   [](const row& r) { return json::value(string_at(r.body, {"spec", "source", "persistentVolumeName"})); }},
  {"Node", "string", "", 0, "Node to which it is attached.",
   [](const row& r) { return json::value(string_at(r.body, {"spec", "nodeName"})); }},
  {"Attached", "boolean", "", 0, "Whether it is attached.",
   [](const row& r) { return json::value(bool_at(r.body, {"status", "attached"})); }},
  age_column,
};

constexpr column attributes_class_columns[] = {
    name_column,
    {"DriverName", "string", "", 0, "Driver that the attributes apply to.",
     [](const row& r) { return json::value(string_at(r.body, {"driverName"})); }},
    age_column,
};

} // namespace

constinit const columns of::persistent_volume = volume_columns;
constinit const columns of::persistent_volume_claim = claim_columns;
constinit const columns of::storage_class = storage_class_columns;
constinit const columns of::csi_driver = driver_columns;
constinit const columns of::csi_node = csi_node_columns;
constinit const columns of::volume_attachment = attachment_columns;
constinit const columns of::volume_attributes_class = attributes_class_columns;

} // namespace troupe::policies::printing
