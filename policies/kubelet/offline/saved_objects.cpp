#include "policies/kubelet/offline/saved_objects.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/pod/references.hpp"
#include <set>

namespace troupe::policies::offline {

namespace {

using key_set = std::set<api::object_key>;

void keep_only(tables& state, const api::group_resource& type, const key_set& keys) {
  const auto found = state.find(type);
  if (found == state.end()) return;
  api::object_table kept;
  for (const auto& key : keys)
    if (auto object = found->second.find(key)) kept.put(std::move(object));
  found->second = std::move(kept);
}

} // namespace

api::object_ptr without_heartbeats(const api::object& node) {
  auto body = node.body();
  const corev1::node_editor edit(body);
  edit.metadata().clear_resource_version().clear_managed_fields();
  edit.status().clear_images().clear_conditions();
  for (const auto condition : corev1::node(node).status().conditions())
    edit.status().add_to_conditions().set_type(condition.type()).set_status(condition.status());
  return api::object::make(std::move(body));
}

tables objects_to_save(tables known) {
  const api::group_resource claims_type{"", "persistentvolumeclaims"};
  key_set config_maps, secrets, claims, volumes, checkpoints;
  for (const auto& pod : table_of(known, pods_type)) {
    const auto add = [&](key_set& to, const std::set<std::string>& names) {
      for (const auto& name : names)
        to.insert({std::string(pod->ns()), name});
    };
    const auto references = node::references_of(*pod);
    add(config_maps, references.config_maps);
    add(secrets, references.secrets);
    add(claims, references.claims);
    checkpoints.insert(checkpoint_key(*pod));
  }
  keep_only(known, {"", "configmaps"}, config_maps);
  keep_only(known, secrets_type, secrets);
  keep_only(known, claims_type, claims);
  keep_only(known, checkpoints_type, checkpoints);
  for (const auto& claim : table_of(known, claims_type))
    volumes.insert({"", std::string(corev1::persistent_volume_claim(*claim).spec().volume_name())});
  keep_only(known, {"", "persistentvolumes"}, volumes);
  return known;
}

bool may_keep_saved(tables saved, tables current) {
  const auto before = table_of(saved, checkpoints_type), after = table_of(current, checkpoints_type);
  for (const auto& pod : table_of(saved, pods_type)) {
    const auto starts = [&](const api::object_table& checkpoints) {
      return may_start_offline(*with_local_status(pod, checkpoint_of(*pod, checkpoints)), true);
    };
    if (starts(before) && !starts(after)) return false;
  }
  saved.erase(checkpoints_type);
  current.erase(checkpoints_type);
  return encode_changes(saved, current).empty();
}

} // namespace troupe::policies::offline
