#include "policies/controller_manager/volume/provisioning.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

/// What the claim asks for and a directory on one node cannot be; empty if it can.
std::string_view unfit_for_directory(const api::object& claim) {
  if (api::string_at(claim.spec(), {"volumeMode"}) == "Block") return "block volumes are not supported";
  if (api::find(claim.spec(), {"selector"})) return "claim Selector is not supported";
  if (api::find(claim.spec(), {"dataSource"}) || api::find(claim.spec(), {"dataSourceRef"}))
    return "data sources are not supported";
  if (auto* modes = api::array_at(claim.spec(), {"accessModes"}))
    for (auto& mode : *modes)
      if (mode != "ReadWriteOnce" && mode != "ReadWriteOncePod")
        return "a directory on a node supports only the access modes ReadWriteOnce and ReadWriteOncePod";
  return {};
}

json::object directory_volume(const api::object& claim, const api::object& type, const api::object& node,
                              std::string name) {
  json::object affinity{
      {"key", "kubernetes.io/hostname"},
      {"operator", "In"},
      {"values", json::array{api::string_at(node.labels(), {"kubernetes.io/hostname"}, node.name())}}};
  json::object terms{{"nodeSelectorTerms", json::array{json::object{{"matchExpressions", json::array{affinity}}}}}};
  auto reclaim = api::string_at(type.body(), {"reclaimPolicy"}, "Delete");
  json::object metadata{{"name", name}, {"annotations", {{volumes::provisioned_by, volumes::local_provisioner}}}};
  if (reclaim == "Delete") metadata["finalizers"] = json::array{directory_finalizer};
  json::object spec{{"accessModes", *claim.spec().if_contains("accessModes")},
                    {"capacity", {{"storage", volumes::request_of(claim).text()}}},
                    {"claimRef", volumes::reference_to(claim)},
                    {"csi",
                     {{"driver", volumes::local_provisioner},
                      {"volumeHandle", name},
                      {"volumeAttributes", {{volumes::node_attribute, node.name()}}}}},
                    {"nodeAffinity", {{"required", std::move(terms)}}},
                    {"persistentVolumeReclaimPolicy", reclaim},
                    {"storageClassName", type.name()},
                    {"volumeMode", "Filesystem"}};
  return {{"apiVersion", "v1"}, {"kind", "PersistentVolume"}, {"metadata", std::move(metadata)}, {"spec", spec}};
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
  api::erase_at(body, {"metadata", "annotations", volumes::selected_node});
  out.then(update(volumes::claims_type, std::move(body)));
  out.reason = "its node is lost";
}

} // namespace

void provision(plan& out, const storage_view& view, const api::object_ptr& claim) {
  std::string class_name(volumes::class_of(*claim));
  auto fail = [&](std::string why) { out.events.push_back({claim, true, "ProvisioningFailed", std::move(why)}); };
  auto type = view.classes.find({"", class_name});
  if (!type) return fail(fmt::format("storageclass.storage.k8s.io \"{}\" not found", class_name));
  auto provisioner = api::string_at(type->body(), {"provisioner"});
  if (provisioner.starts_with("kubernetes.io/"))
    return fail(fmt::format("no volume plugin matched name: {}", provisioner));
  if (volumes::annotation(*claim, volumes::storage_provisioner) != provisioner) {
    auto body = editable(*claim);
    for (auto name : {volumes::storage_provisioner, volumes::beta_storage_provisioner})
      api::set_at(body, {"metadata", "annotations", name}, json::value(provisioner));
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
