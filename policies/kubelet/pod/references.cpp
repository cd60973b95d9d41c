#include "policies/kubelet/pod/references.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/volumes/claimed_volume.hpp"

namespace troupe::policies::node {

object_references references_of(corev1::pod pod) {
  object_references out;
  const auto add = [&](std::string_view config_map, std::string_view secret) {
    if (!config_map.empty()) out.config_maps.emplace(config_map);
    if (!secret.empty()) out.secrets.emplace(secret);
  };
  for (auto volume : pod.spec().volumes()) {
    add(volume.config_map().name(), volume.secret().secret_name());
    for (auto source : volume.projected().sources())
      add(source.config_map().name(), source.secret().name());
    if (auto claim = claim_name_of(pod, volume); !claim.empty()) out.claims.insert(std::move(claim));
  }
  for (auto& container : containers_of(pod)) {
    for (auto variable : container.spec.env())
      add(variable.value_from().config_map_key_ref().name(), variable.value_from().secret_key_ref().name());
    for (auto from : container.spec.env_from())
      add(from.config_map_ref().name(), from.secret_ref().name());
  }
  for (auto secret : pod.spec().image_pull_secrets())
    add({}, secret.name());
  return out;
}

} // namespace troupe::policies::node
