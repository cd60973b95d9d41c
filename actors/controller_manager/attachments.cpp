#include "actors/controller_manager/bindings.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/controller_manager/volume/storage_protection.hpp"
#include "policies/controller_manager/volume/volume_attachment.hpp"

namespace troupe::actors::controller {

namespace {

namespace volumes = policies::volumes;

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
