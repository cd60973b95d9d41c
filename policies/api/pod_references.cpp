#include "policies/api/pod_references.hpp"
#include "policies/api/pod.hpp"
#include <string>

namespace troupe::policies::authorization {

namespace {

void visit_if_set(std::string_view name, const on_name& visit) {
  if (!name.empty()) visit(name);
}

/// Calls `visit` with the `secretRef` of each in-tree driver. `source` is a Volume or a PersistentVolumeSpec.
void visit_driver_secrets(auto source, auto visit) {
  visit(source.cephfs().secret_ref());
  visit(source.cinder().secret_ref());
  visit(source.flex_volume().secret_ref());
  visit(source.rbd().secret_ref());
  visit(source.scale_io().secret_ref());
  visit(source.iscsi().secret_ref());
  visit(source.storageos().secret_ref());
}

std::string_view api_reference_of(corev1::volume volume) {
  if (volume.config_map()) return "configmaps (via configmap volumes)";
  if (volume.secret()) return "secrets (via secret volumes)";
  if (volume.csi()) return "csidrivers (via CSI volumes)";
  if (volume.glusterfs()) return "endpoints (via glusterFS volumes)";
  if (volume.persistent_volume_claim()) return "persistentvolumeclaims";
  if (volume.ephemeral()) return "persistentvolumeclaims (via ephemeral volumes)";
  if (volume.azure_file()) return "secrets (via azureFile volumes)";
  for (const auto source : volume.projected().sources()) {
    if (source.config_map()) return "configmaps (via projected volumes)";
    if (source.secret()) return "secrets (via projected volumes)";
    if (source.service_account_token()) return "serviceaccounts (via projected volumes)";
    if (source.cluster_trust_bundle()) return "clustertrustbundles";
    if (source.pod_certificate()) return "podcertificates";
  }
  return {};
}

} // namespace

void visit_secrets(corev1::pod pod, const on_name& visit) {
  for (const auto secret : pod.spec().image_pull_secrets())
    visit_if_set(secret.name(), visit);
  for (const auto container : api::all_containers(pod.spec())) {
    for (const auto variable : container.env())
      visit_if_set(variable.value_from().secret_key_ref().name(), visit);
    for (const auto source : container.env_from())
      visit_if_set(source.secret_ref().name(), visit);
  }
  for (const auto volume : pod.spec().volumes()) {
    visit_if_set(volume.secret().secret_name(), visit);
    visit_if_set(volume.azure_file().secret_name(), visit);
    visit_if_set(volume.csi().node_publish_secret_ref().name(), visit);
    visit_driver_secrets(volume, [&](auto secret) { visit_if_set(secret.name(), visit); });
    for (const auto source : volume.projected().sources())
      visit_if_set(source.secret().name(), visit);
  }
}

void visit_config_maps(corev1::pod pod, const on_name& visit) {
  for (const auto container : api::all_containers(pod.spec())) {
    for (const auto variable : container.env())
      visit_if_set(variable.value_from().config_map_key_ref().name(), visit);
    for (const auto source : container.env_from())
      visit_if_set(source.config_map_ref().name(), visit);
  }
  for (const auto volume : pod.spec().volumes()) {
    visit_if_set(volume.config_map().name(), visit);
    for (const auto source : volume.projected().sources())
      visit_if_set(source.config_map().name(), visit);
  }
}

void visit_claims(corev1::pod pod, const on_name& visit) {
  for (const auto volume : pod.spec().volumes()) {
    visit_if_set(volume.persistent_volume_claim().claim_name(), visit);
    if (volume.ephemeral()) visit(std::string(pod.name()).append("-").append(volume.name()));
  }
}

void visit_volume_secrets(corev1::persistent_volume volume,
                          const std::function<void(std::string_view, std::string_view)>& visit) {
  const auto spec = volume.spec();
  const auto visit_secret = [&](std::string_view ns, std::string_view name) {
    if (!name.empty()) visit(ns.empty() ? spec.claim_ref().ns() : ns, name);
  };
  visit_secret(spec.azure_file().secret_namespace().value_or(""), spec.azure_file().secret_name());
  visit_driver_secrets(spec, [&](auto secret) { visit_secret(secret.ns(), secret.name()); });
  // The other secrets of a CSI volume are for the controllers of its driver.
  const auto csi = spec.csi();
  for (const auto secret : {csi.node_publish_secret_ref(), csi.node_stage_secret_ref(), csi.node_expand_secret_ref()})
    visit_secret(secret.ns(), secret.name());
}

std::string_view first_api_reference(corev1::pod pod) {
  if (!pod.spec().service_account_name().empty()) return "serviceaccounts";
  bool found = false;
  const on_name note = [&](std::string_view) { found = true; };
  visit_secrets(pod, note);
  if (found) return "secrets";
  visit_config_maps(pod, note);
  if (found) return "configmaps";
  if (!pod.spec().resource_claims().empty()) return "resourceclaims";
  for (const auto volume : pod.spec().volumes())
    if (const auto resource = api_reference_of(volume); !resource.empty()) return resource;
  return {};
}

bool is_mirror_pod(corev1::pod pod) { return pod.annotations().contains("kubernetes.io/config.mirror"); }

} // namespace troupe::policies::authorization
