#include "policies/controller_manager/volume/provisioning.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

/// What the claim asks for and a directory on one node cannot be; empty if it can.
std::string_view unfit_for_directory(corev1::persistent_volume_claim claim) {
  const auto spec = claim.spec();
  if (spec.volume_mode() == "Block") return "block volumes are not supported";
  if (spec.selector()) return "claim Selector is not supported";
  if (spec.data_source() || spec.data_source_ref()) return "data sources are not supported";
  for (const auto mode : spec.access_modes())
    if (mode != "ReadWriteOnce" && mode != "ReadWriteOncePod")
      return "a directory on a node supports only the access modes ReadWriteOnce and ReadWriteOncePod";
  return {};
}

json::object directory_volume(const api::object& claim, storagev1::storage_class type, corev1::node node,
                              const std::string& name) {
  constexpr std::string_view hostname_label = "kubernetes.io/hostname";
  const auto reclaim = type.reclaim_policy().value_or("Delete");
  json::object body;
  const corev1::persistent_volume_editor volume(body);
  volume.set_api_version("v1").set_kind("PersistentVolume");
  volume.metadata().set_name(name).set_in_annotations(volumes::provisioned_by, volumes::local_provisioner);
  if (reclaim == "Delete") volume.metadata().add_to_finalizers(directory_finalizer);
  const auto spec = volume.spec();
  spec.set_access_modes(corev1::persistent_volume_claim(claim).spec().access_modes());
  spec.set_in_capacity("storage", volumes::request_of(claim)).set_claim_ref(volumes::reference_to(claim));
  spec.csi().set_driver(volumes::local_provisioner).set_volume_handle(name);
  spec.csi().set_in_volume_attributes(volumes::node_attribute, node.name());
  const auto requirement = spec.node_affinity().required().add_to_node_selector_terms().add_to_match_expressions();
  requirement.set_key(hostname_label).set_operator("In");
  requirement.add_to_values(node.labels().find(hostname_label).value_or(node.name()));
  spec.set_persistent_volume_reclaim_policy(reclaim).set_storage_class_name(type.name()).set_volume_mode("Filesystem");
  return body;
}

/// An earlier volume of the claim may still be on its way out, on a node that was given up.
std::string free_name(const api::object& claim, const api::object_table& all) {
  auto name = fmt::format("pvc-{}", claim.uid());
  for (int n = 2; all.find({"", name}); ++n)
    name = fmt::format("pvc-{}-{}", claim.uid(), n);
  return name;
}

/// The node was chosen and is lost: the scheduler shall choose again.
void forget_node(plan& out, const api::object& claim) {
  auto body = editable(claim);
  edit_metadata(body).erase_from_annotations(volumes::selected_node);
  out.then(update(volumes::claims_type, std::move(body)));
  out.reason = "its node is lost";
}

} // namespace

void provision(plan& out, const storage_view& view, const api::object_ptr& claim) {
  std::string class_name(volumes::class_of(*claim));
  auto fail = [&](std::string why) { out.events.push_back({claim, true, "ProvisioningFailed", std::move(why)}); };
  auto type = view.classes.find({"", class_name});
  if (!type) return fail(fmt::format("storageclass.storage.k8s.io \"{}\" not found", class_name));
  auto provisioner = storagev1::storage_class(*type).provisioner();
  if (provisioner.starts_with("kubernetes.io/"))
    return fail(fmt::format("no volume plugin matched name: {}", provisioner));
  if (volumes::annotation(*claim, volumes::storage_provisioner) != provisioner) {
    auto body = editable(*claim);
    for (auto name : {volumes::storage_provisioner, volumes::beta_storage_provisioner})
      edit_metadata(body).set_in_annotations(name, provisioner);
    return out.then(update(volumes::claims_type, std::move(body)));
  }
  if (provisioner != volumes::local_provisioner) {
    out.events.push_back(
        {claim, false, "ExternalProvisioning",
         fmt::format("Waiting for a volume to be created either by the external provisioner '{}' or manually by the "
                     "system administrator. If volume creation is delayed, please verify that the provisioner is "
                     "running and correctly registered.",
                     provisioner)});
    return;
  }
  auto refuse = [&](std::string_view why) {
    fail(fmt::format("failed to provision volume with StorageClass \"{}\": {}", class_name, why));
  };
  if (auto why = unfit_for_directory(*claim); !why.empty()) return refuse(why);
  std::string chosen(volumes::annotation(*claim, volumes::selected_node));
  if (chosen.empty()) return refuse("no node was specified; the class needs volumeBindingMode WaitForFirstConsumer");
  auto node = view.nodes.find({"", chosen});
  if (!is_node_ready(node)) return forget_node(out, *claim);
  out.then(create(volumes::volumes_type, directory_volume(*claim, *type, *node, free_name(*claim, view.volumes))));
  out.reason = fmt::format("provisions a volume on {}", chosen);
}

} // namespace troupe::policies::controllers
