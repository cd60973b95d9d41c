#include "policies/api/storage/storage.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/volume/ephemeral_claims.hpp"
#include "policies/controller_manager/volume/local_class.hpp"
#include "policies/controller_manager/volume/local_path_provisioner.hpp"
#include "policies/controller_manager/volume/persistent_volume.hpp"
#include "policies/controller_manager/volume/storage_protection.hpp"
#include "policies/controller_manager/volume/volume_attachment.hpp"

namespace troupe::actors::controller {

namespace {

namespace volumes = policies::volumes;

/// Claims that have no volume yet, of one class or, with an empty name, of any.
void enqueue_waiting_claims(const tables& view, std::string_view class_name, const enqueue& add) {
  for (auto& claim : view.of(volumes::claims_type))
    if (!volumes::is_bound(*claim) && (volumes::class_of(*claim) == class_name || volumes::leaves_class_open(*claim)))
      add(claim->key());
}

void claim_changed(const informer::change& c, const tables& view, const enqueue& add) {
  auto& any = c.after ? c.after : c.before;
  add(any->key());
  if (auto name = corev1::persistent_volume_claim(*any).spec().volume_name(); !name.empty())
    return add({"", std::string(name)});
  // One that went before it named its volume: that still refers to it.
  if (c.after) return;
  for (auto& volume : view.of(volumes::volumes_type))
    if (volumes::belongs_to(*volume, *any)) add(volume->key());
}

void volume_changed(const informer::change& c, const tables& view, const enqueue& add) {
  auto& any = c.after ? c.after : c.before;
  add(any->key());
  for (auto& version : {c.before, c.after}) {
    if (!version) continue;
    if (const auto move = volumes::move_of(*version))
      for (const auto& name : move->volumes)
        add({"", name});
    if (const auto claim = corev1::persistent_volume(*version).spec().claim_ref())
      add({std::string(claim.ns()), std::string(claim.name())});
  }
  if (!c.after) return;
  const corev1::persistent_volume volume = *c.after;
  if (!volume.spec().claim_ref() && volume.status().phase() == "Available")
    enqueue_waiting_claims(view, volumes::class_of(*c.after), add);
}

/// Of a node that comes back or goes for good the volumes can be seen to.
void node_changed(const informer::change& c, const tables& view, const enqueue& add) {
  if (c.before && c.after && controllers::is_node_ready(c.before) == controllers::is_node_ready(c.after)) return;
  auto name = (c.after ? c.after : c.before)->name();
  for (auto& volume : view.of(volumes::volumes_type))
    if (volumes::is_moving(*volume) || (volumes::is_local(*volume) && volumes::node_of(*volume) == name &&
                                        corev1::persistent_volume(*volume).status().phase() != "Bound"))
      add(volume->key());
}

const api::group_resource provisioner_deployments{"apps", "deployments"},
    provisioner_bindings{"rbac.authorization.k8s.io", "clusterrolebindings"};

/// Troupe takes over the waiting claims when Rancher's provisioner is removed.
void provisioner_changed(const api::group_resource& type, const informer::change& c, const tables& view,
                         const enqueue& add) {
  if (!c.before || (type == provisioner_deployments && !controllers::runs_local_path_provisioner(*c.before))) return;
  for (const auto& each : view.of(volumes::classes_type))
    if (storagev1::storage_class(*each).provisioner() == volumes::local_path_provisioner)
      enqueue_waiting_claims(view, each->name(), add);
}

void add_volume_of(const tables& view, const api::object_key& claim, const enqueue& add) {
  auto found = view.of(volumes::claims_type).find(claim);
  if (!found) return;
  if (auto name = corev1::persistent_volume_claim(*found).spec().volume_name(); !name.empty())
    add({"", std::string(name)});
}

/// Those that are attached to the node.
void add_volumes_at(const tables& view, std::string_view node, const enqueue& add) {
  for (auto& each : view.of(volumes::attachments_type))
    if (const auto spec = storagev1::volume_attachment(*each).spec(); spec.node_name() == node)
      add({"", std::string(spec.source().persistent_volume_name().value_or(""))});
}

void attachment_keys(const api::group_resource& type, const informer::change& c, const tables& view,
                     const enqueue& add) {
  auto& any = c.after ? *c.after : *c.before;
  if (type == pods) {
    for (auto& claim : controllers::claims_of(any))
      add_volume_of(view, claim, add);
  } else if (type == nodes) {
    if (controllers::frees_volumes(c.before, c.after)) add_volumes_at(view, any.name(), add);
  } else if (type == volumes::claims_type) {
    add_volume_of(view, any.key(), add);
  } else if (type == volumes::volumes_type) {
    if (volumes::has_driver(any)) add(any.key());
  } else if (type == volumes::drivers_type) {
    for (auto& volume : view.of(volumes::volumes_type))
      if (volumes::driver_of(*volume) == any.name()) add(volume->key());
  } else if (const auto name = storagev1::volume_attachment(any).spec().source().persistent_volume_name()) {
    add({"", std::string(*name)});
  }
}

} // namespace

binding claim_protection() {
  static const api::group_resource claims{"", "persistentvolumeclaims"};
  return {
      .name = "pvc-protection",
      .types = {claims, pods},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == claims) return own_key(c, add);
            for (auto& key : controllers::claims_of(c.before ? *c.before : *c.after))
              if (auto claim = view.of(claims).find(key); claim && claim->deleting()) add(key);
          },
      .plan = [](const tables& view, const api::object_key& key,
                 api::time_point) { return controllers::plan_claim_protection(view.of(claims), view.of(pods), key); },
      .keys_of = claims};
}

binding claim_usage() {
  const auto index = std::make_shared<controllers::unused_claims>();
  return {.name = "pvc-usage",
          .types = {volumes::claims_type, pods},
          .keys =
              [index](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
                if (type != pods) return own_key(c, add);
                for (const auto& key : index->pod_changed(c.before, c.after))
                  add(key);
              },
          .plan =
              [index](const tables& view, const api::object_key& key, api::time_point now) {
                return index->plan_condition(view.of(volumes::claims_type), view.of(pods), key, now);
              }};
}

binding volume_protection() {
  static const api::group_resource volumes{"", "persistentvolumes"};
  return {.name = "pv-protection",
          .types = {volumes},
          .keys = changed_key,
          .plan = [](const tables& view, const api::object_key& key, api::time_point) {
            return controllers::plan_volume_protection(view.of(volumes), key);
          }};
}

/// Its keys are those of claims, and of volumes, which have no namespace.
binding local_class(bool local_storage) {
  return {.name = "local-storage-class",
          .types = {volumes::classes_type},
          .keys = changed_key,
          .plan = [local_storage](const tables& view, const api::object_key& key, api::time_point) {
            return controllers::plan_local_class(view.of(volumes::classes_type), key, local_storage);
          }};
}

binding persistent_volumes(bool local_storage) {
  return {.name = "persistentvolume",
          .types = {volumes::claims_type, volumes::volumes_type, volumes::classes_type, nodes, provisioner_deployments,
                    provisioner_bindings},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == volumes::claims_type) return claim_changed(c, view, add);
                if (type == volumes::volumes_type) return volume_changed(c, view, add);
                if (type == nodes) return node_changed(c, view, add);
                if (type != volumes::classes_type) return provisioner_changed(type, c, view, add);
                enqueue_waiting_claims(view, (c.after ? c.after : c.before)->name(), add);
              },
          .plan =
              [local_storage](const tables& view, const api::object_key& key, api::time_point now) {
                controllers::storage_view v{view.of(volumes::claims_type), view.of(volumes::volumes_type),
                                            view.of(volumes::classes_type), view.of(nodes), local_storage};
                v.has_local_path_provisioner = [&view] {
                  return controllers::has_local_path_provisioner(view.of(provisioner_deployments),
                                                                 view.of(provisioner_bindings));
                };
                if (const auto volume = v.volumes.find(key); volume && volumes::is_moving(*volume))
                  return controllers::plan_volume_move(v, volume, now);
                return key.ns.empty() ? controllers::plan_persistent_volume(v, key)
                                      : controllers::plan_persistent_claim(v, key, now);
              }};
}

binding ephemeral_volumes() {
  return {.name = "ephemeral-volume",
          .types = {pods, volumes::claims_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == pods) {
                  if (c.after && controllers::has_ephemeral_volumes(*c.after)) add(c.after->key());
                  return;
                }
                // The pod's next claim has the name of the one that went.
                if (c.after || !c.before->controller_owner()) return;
                api::object_key owner{std::string(c.before->ns()),
                                      std::string(controllers::controller_of(*c.before).name())};
                if (view.of(pods).find(owner)) add(owner);
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point) {
                return controllers::plan_ephemeral_claims(view.of(pods), view.of(volumes::claims_type), key);
              }};
}

binding volume_attachments() {
  return {.name = "attachdetach-controller",
          .types = {volumes::volumes_type, volumes::claims_type, pods, nodes, volumes::drivers_type,
                    volumes::attachments_type},
          .keys = attachment_keys,
          .plan = [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_volume_attachments({view.of(volumes::volumes_type), view.of(volumes::claims_type),
                                                         view.of(pods), view.of(nodes), view.of(volumes::drivers_type),
                                                         view.of(volumes::attachments_type)},
                                                        key, now);
          }};
}

} // namespace troupe::actors::controller
