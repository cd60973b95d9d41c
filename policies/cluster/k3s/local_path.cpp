#include "policies/cluster/k3s/local_path.hpp"
#include "policies/api/cli/portable.hpp"
#include "policies/api/storage/local_volume.hpp"
#include <algorithm>

namespace troupe::policies::k3s {

bool is_local_path_volume(view object) {
  return object["kind"] == "PersistentVolume" &&
         object["metadata.annotations"].member(volumes::provisioned_by) == volumes::local_path_provisioner;
}

bool has_lasting_data(view object) {
  return object["kind"] == "PersistentVolumeClaim" && object["spec.volumeName"] != "" &&
         !object["metadata.deletionTimestamp"] && !object["metadata.ownerReferences"].item_with("kind", "Pod");
}

bool is_local_path_claim(view object) {
  const auto annotations = object["metadata.annotations"];
  return has_lasting_data(object) &&
         (annotations.member("volume.kubernetes.io/storage-provisioner") == volumes::local_path_provisioner ||
          annotations.member("volume.beta.kubernetes.io/storage-provisioner") == volumes::local_path_provisioner);
}

std::string directory_of(view volume) { return volume["spec.local.path"].text(volume["spec.hostPath.path"].text()); }

std::string host_of(view volume) {
  const auto term = volume["spec.nodeAffinity.required.nodeSelectorTerms"].item(0);
  return term[term["matchFields"] ? "matchFields" : "matchExpressions"].item(0)["values"].item(0).text();
}

bool is_mounted_in(std::string_view mountinfo, view volume) {
  const auto name = volume["metadata.name"].text(), directory = directory_of(volume) + "/";
  return std::ranges::any_of(kubectl::split(mountinfo, '\n'), [&](const std::string& line) {
    // The fourth field is relative to its file system, so on a second disk only the default name identifies it.
    const auto fields = kubectl::split(line, ' ');
    return fields.size() > 4 && (kubectl::has(fields[3] + "/", directory) || kubectl::has(fields[3], name + "_") ||
                                 fields[4].ends_with("kubernetes.io~local-volume/" + name));
  });
}

json::value copied_volume(view volume, const json::object& node) {
  auto out = kubectl::portable(volume.value());
  for (const auto* field : {"spec.local", "spec.hostPath"})
    kubectl::erase(out, field);
  kubectl::object_place(out, "metadata.annotations")[volumes::provisioned_by] = volumes::local_provisioner;
  if (volume["spec.persistentVolumeReclaimPolicy"] == "Delete")
    kubectl::array_place(out, "metadata.finalizers").emplace_back(volumes::directory_finalizer);
  kubectl::place(out, "spec.csi.driver") = volumes::local_provisioner;
  kubectl::place(out, "spec.csi.volumeHandle") = volume["metadata.name"].text();
  volumes::set_node(out.as_object(), corev1::node(node));
  return out;
}

} // namespace troupe::policies::k3s
