#include "actors/framework/api_client/client.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/scheduler/scheduler.hpp"
#include "policies/api/editors/resource_v1.hpp"
#include "policies/scheduler/plugins/dynamic_resources.hpp"
#include <algorithm>

/// A pod with ResourceClaims: it counts on its node, and its devices as taken, while the claims are written. It is
/// bound when the informer shows them. The informer has then shown all earlier writes of claims, too, so a device that
/// another scheduler gave away meanwhile is seen before any pod has it twice.
namespace troupe::actors::scheduler {

namespace scheduling = policies::scheduling;
namespace dra = policies::dra;

namespace {

const apiserver::resource_path resource_claims_path{"resource.k8s.io", "v1", "resourceclaims"};

bool has_claim_finalizer(resourcev1::resource_claim claim) {
  return claim.metadata().finalizers().contains(dra::finalizer);
}

std::string refused_by_devices(std::string_view why) {
  return std::string("running PreBind plugin \"DynamicResources\": ").append(why);
}

} // namespace

void scheduler_state::follow_devices() {
  if (std::exchange(follows_devices, true)) return;
  for (auto* type : {&dra::claims_type, &dra::slices_type, &dra::classes_type})
    dependencies(self, directory).follow(type->text());
}

void scheduler_state::devices_changed(const informer::update& u) {
  devices_known.insert(u.type.resource);
  if (u.replace) all.devices.clear(u.type);
  bool helps_all = u.replace || u.type != dra::claims_type;
  for (auto& c : u.changes) {
    all.devices.change(u.type, c.before.pointer(), c.after.pointer());
    helps_all |= c.before && dra::allocation_of(*c.before) && !(c.after && dra::allocation_of(*c.after));
    if (!helps_all && c.after) wake_for_devices(&*c.after);
  }
  if (helps_all) wake_for_devices(nullptr);
  look_at_devices();
}

void scheduler_state::wake_for_devices(const api::object* claim) {
  queue.moved(how.plugins(), {scheduling::cluster_event::kind::devices_changed, nullptr, nullptr, claim},
              self->clock().now());
}

void scheduler_state::reserve_devices(const scheduling::pod_ptr& pod, const std::string& node) {
  auto choices = scheduling::choose_devices(*pod, all, *all.find(node));
  all.put_pod(pod->bound_to(node));
  assumed[pod->key] = pod->uid;
  all.withdraw(pod->key);
  if (!choices) return release(pod, node, refused_by_devices("cannot allocate all claims"));
  auto mine = claiming[pod->key] = std::make_shared<device_reservation>(device_reservation{{pod, node}});
  for (auto& [claim, allocation] : *choices) {
    if (dra::is_reserved_for(*claim, pod->uid)) continue;
    ++mine->open;
    if (allocation) {
      all.devices.assume(claim->key(), *allocation);
      mine->allocating.push_back(claim->key());
      allocate_claim(mine, claim, std::move(*allocation));
      continue;
    }
    // Many pods may join at once: the list is merged.
    api::json::object patch;
    const resourcev1::resource_claim_editor edit(patch);
    edit.metadata().set_uid(claim->uid());
    edit.status().add_to_reserved_for(dra::user_reference(*pod->object));
    write_claim(mine, apiserver::strategic_patch(identity(), resource_claims_path, claim->key(), patch, "status"), {});
  }
  look_at_devices();
}

/// The finalizer first, so that the claim cannot go with its devices in use. Both writes hold only for this version.
void scheduler_state::allocate_claim(const device_reservation_ptr& mine, const api::object_ptr& claim,
                                     api::json::object allocation) {
  api::json::object body(claim->body(), api::json::storage_ptr());
  const resourcev1::resource_claim_editor edit(body);
  if (!has_claim_finalizer(*claim)) {
    edit.metadata().add_to_finalizers(dra::finalizer);
    return write_claim(mine, apiserver::update(identity(), resource_claims_path, std::move(body)),
                       std::move(allocation));
  }
  resourcev1::allocation_result_editor(allocation).set_allocation_timestamp(env->now());
  edit.status().set_allocation(allocation).set_reserved_for({});
  edit.status().add_to_reserved_for(dra::user_reference(*mine->pod->object));
  write_claim(mine, apiserver::update(identity(), resource_claims_path, std::move(body), "status"), {});
}

void scheduler_state::write_claim(const device_reservation_ptr& mine, shared<apiserver::call> call,
                                  std::optional<api::json::object> to_allocate) {
  write(std::move(call), [this, mine, to_allocate = std::move(to_allocate)](const apiserver::reply* reply) {
    auto found = claiming.find(mine->pod->key);
    if (found == claiming.end() || found->second != mine) return;
    if (!reply || !reply->ok() || !reply->object)
      return release(mine->pod, mine->node,
                     refused_by_devices(reply ? reply->message() : "timed out waiting for the API server"));
    if (to_allocate && !has_claim_finalizer(*reply->object))
      return release(mine->pod, mine->node,
                     refused_by_devices("the finalizer could not be added to the ResourceClaim"));
    if (to_allocate && !api)
      return release(mine->pod, mine->node, refused_by_devices("the API server is not available"));
    if (to_allocate) return allocate_claim(mine, reply->object.pointer(), *to_allocate);
    --mine->open;
    mine->written[reply->object->key()] = reply->object->revision();
    look_at_devices();
  });
}

void scheduler_state::look_at_devices() {
  if (!api) return; // Looked at again when it is back.
  std::vector<device_reservation_ptr> shown;
  for (auto& [key, each] : claiming)
    if (each->open == 0 && std::ranges::all_of(each->written, [&](auto& written) {
          auto claim = all.devices.claims().find(written.first);
          return !claim || claim->revision() >= written.second;
        }))
      shown.push_back(each);
  for (auto& each : shown) {
    auto* node = all.find(each->node);
    auto why = node ? scheduling::devices_missing(*each->pod, all, *node) : "the node no longer exists";
    if (!why.empty()) {
      release(each->pod, each->node, refused_by_devices(why));
      continue;
    }
    forget_devices(each->pod->key, false);
    if (scheduling::claims_bound(*each->pod, all.storage)) {
      bind(each->pod, each->node);
    } else {
      reserve(each->pod, each->node);
      look_at_claims(); // Volumes may have gone since the node was chosen.
    }
  }
}

void scheduler_state::forget_devices(const api::object_key& pod, bool freed) {
  auto mine = claiming.extract(pod);
  if (mine.empty()) return;
  for (auto& claim : mine.mapped()->allocating)
    all.devices.withdraw(claim);
  if (freed && !mine.mapped()->allocating.empty()) wake_for_devices(nullptr);
}

void scheduler_state::deallocate_claims(const scheduling::pod_ptr& pod, const scheduling::diagnosis& why) {
  for (auto& claim : scheduling::claims_to_deallocate(*pod, all, why)) {
    api::json::object body(claim->body(), api::json::storage_ptr());
    resourcev1::resource_claim_editor(body).set_status({});
    write_for(pod, apiserver::update(identity(), resource_claims_path, std::move(body), "status"));
  }
}

} // namespace troupe::actors::scheduler
