#include "actors/scheduler/reservations.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/editors/resource_v1.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/scheduler/plugins/dynamic_resources.hpp"
#include "policies/scheduler/pod_claims.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::scheduler {

// A pod whose claims wait for their first consumer: its node is chosen together with volumes that it reaches. The pod
// counts there from then on, and is bound when its claims are.

namespace volumes = policies::volumes;

namespace {
const apiserver::resource_path claims_path{"", "v1", "persistentvolumeclaims"},
    volumes_path{"", "v1", "persistentvolumes"};
} // namespace

void volume_reservations::reserve(const scheduling::pod_ptr& pod, const std::string& node) {
  auto choices = scheduling::choose_volumes({*pod, all_, {}, {}}, *all_.find(node));
  binder_.assume(pod, node);
  waiting_[pod->key] = {pod, node};
  for (auto& choice : choices.value_or(std::vector<scheduling::volume_choice>{}))
    if (choice.volume ? !volumes::belongs_to(*choice.volume, *choice.claim) // Otherwise, the controller binds it.
                      : volumes::annotation(*choice.claim, volumes::selected_node) != node)
      start_task(binder_.run_writes(write_choice(pod, node, choice)));
}

void volume_reservations::expire(const api::object_key& pod, const std::string& uid) {
  const auto found = waiting_.find(pod);
  if (found == waiting_.end() || found->second.pod->uid != uid) return;
  const auto expired = waiting_.extract(found);
  binder_.release(expired.mapped().pod, expired.mapped().node, "timed out waiting for the condition");
}

/// Reserves a free volume for the claim, or asks for a new one on the node. Whoever else changed the object meanwhile
/// was faster.
task<> volume_reservations::write_choice(scheduling::pod_ptr pod, std::string node, scheduling::volume_choice choice) {
  auto& object = choice.volume ? choice.volume : choice.claim;
  api::json::object patch;
  const auto version = metav1::object_meta(object->metadata()).resource_version();
  if (choice.volume) {
    const corev1::persistent_volume_editor volume(patch);
    volume.spec().set_claim_ref(volumes::reference_to(*choice.claim));
    volume.metadata().set_resource_version(version).set_in_annotations(volumes::bound_by_controller, "yes");
  } else {
    const corev1::persistent_volume_claim_editor claim(patch);
    claim.metadata().set_resource_version(version).set_in_annotations(volumes::selected_node, node);
  }
  auto& mine = waiting_[pod->key];
  ++mine.open;
  mine.written[object->key()] = object->revision();
  auto& path = choice.volume ? volumes_path : claims_path;
  const auto request = apiserver::merge_patch(identity(), path, object->key(), patch);
  const auto reply = co_await binder_.write(request);

  const auto found = waiting_.find(pod->key);
  const bool waits = found != waiting_.end() && found->second.pod->uid == pod->uid;
  if (waits) --found->second.open;
  if (!reply || !reply->ok()) {
    if (waits) binder_.release(pod, node, "running PreBind plugin \"VolumeBinding\": " + write_error(reply));
    co_return;
  }
  if (const auto& written = reply->object) {
    auto& table = choice.volume ? all_.storage.volumes : all_.storage.claims;
    const auto known = table.find(written->key());
    if (known && known->revision() < written->revision()) table.put(written);
    if (waits) found->second.written[written->key()] = written->revision();
  }
  check();
}

/// Binds pods whose claims are bound. Where nobody makes a volume on the node any more, another node is looked for.
void volume_reservations::check() {
  std::vector<reservation> ready, lost;
  for (auto& [key, each] : waiting_) {
    if (each.open > 0) continue;
    if (scheduling::claims_bound(*each.pod, all_.storage)) {
      ready.push_back(each);
      continue;
    }
    scheduling::cycle again{*each.pod, all_, {}, {}};
    auto* node = all_.find(each.node);
    bool usable = node && scheduling::claims_of(again).refused.ok();
    auto choices = usable ? scheduling::choose_volumes(again, *node) : std::nullopt;
    bool given_up = !choices || std::ranges::any_of(*choices, [&](auto& choice) {
      auto& object = choice.volume ? choice.volume : choice.claim;
      bool chosen = choice.volume ? volumes::belongs_to(*choice.volume, *choice.claim)
                                  : !volumes::annotation(*choice.claim, volumes::selected_node).empty();
      auto written = each.written.find(object->key());
      // An older version does not show yet what was written.
      return !chosen && (written == each.written.end() || object->revision() > written->second);
    });
    if (given_up) lost.push_back(each);
  }
  for (auto& each : ready) {
    waiting_.erase(each.pod->key);
    binder_.bind_or_reserve(each.pod, each.node);
  }
  for (auto& each : lost)
    binder_.release(each.pod, each.node,
                    "running PreBind plugin \"VolumeBinding\": the node has no volume for the pod");
}

// A pod with ResourceClaims: it counts on its node, and its devices as taken, while the claims are written. It is
// bound when the informer shows them. The informer has then shown all earlier writes of claims, too, so a device that
// another scheduler gave away meanwhile is seen before any pod has it twice.

namespace dra = policies::dra;

namespace {

bool has_claim_finalizer(resourcev1::resource_claim claim) {
  return claim.metadata().finalizers().contains(dra::finalizer);
}

/// A write with an allocation succeeds only for this version of the claim.
apiserver::call_ptr claim_status_write(const api::object& claim, const api::object& pod,
                                       std::optional<api::json::object> allocation, api::time_point now) {
  auto body = allocation ? api::json::object(claim.body(), api::json::storage_ptr()) : api::json::object();
  const resourcev1::resource_claim_editor edit(body);
  if (!allocation) {
    // Many pods may join at once, so the list is merged.
    edit.metadata().set_uid(claim.uid());
    edit.status().add_to_reserved_for(dra::user_reference(pod));
    return apiserver::strategic_patch(identity(), resource_claims_path, claim.key(), body, "status");
  }
  resourcev1::allocation_result_editor(*allocation).set_allocation_timestamp(now);
  edit.status().set_allocation(*allocation).set_reserved_for({});
  edit.status().add_to_reserved_for(dra::user_reference(pod));
  return apiserver::update(identity(), resource_claims_path, std::move(body), "status");
}

apiserver::call_ptr extended_status_write(const scheduling::pod_info& pod, const api::json::value& status) {
  api::json::object patch;
  patch["metadata"].emplace_object()["uid"] = pod.uid;
  patch["status"].emplace_object()["extendedResourceClaimStatus"] = status;
  return apiserver::merge_patch(identity(), {"", "v1", "pods"}, pod.key, patch, "status");
}

} // namespace

std::vector<apiserver::call_ptr> claim_releases(const scheduling::pod_info& pod, const scheduling::cluster& all,
                                                const scheduling::diagnosis& why) {
  std::vector<apiserver::call_ptr> out;
  for (const auto& claim : scheduling::claims_to_deallocate(pod, all, why)) {
    api::json::object body(claim->body(), api::json::storage_ptr());
    const resourcev1::resource_claim_editor edit(body);
    edit.status().clear_reserved_for();
    for (const auto user : dra::users_of(*claim))
      if (user.uid() != pod.uid) edit.status().add_to_reserved_for(user);
    if (dra::users_of(body).empty()) edit.set_status({});
    out.push_back(apiserver::update(identity(), resource_claims_path, std::move(body), "status"));
  }
  // The spec of a claim is immutable, and another node may need other requests.
  const auto extended = scheduling::extended_claim_of(pod, all.devices);
  if (extended && !dra::allocation_of(*extended) && !extended->deleting()) {
    const api::json::object preconditions{{"resourceVersion", std::to_string(extended->revision())}};
    out.push_back(
        apiserver::remove(identity(), resource_claims_path, extended->key(), {{"preconditions", preconditions}}));
  }
  return out;
}

void device_reservations::fail(const reservation& failed, std::string_view reason) {
  binder_.release(failed.pod, failed.node, std::string("running PreBind plugin \"DynamicResources\": ").append(reason));
}

void device_reservations::reserve(const scheduling::pod_ptr& pod, const std::string& node) {
  auto choices = scheduling::choose_devices(*pod, all_, *all_.find(node));
  binder_.assume(pod, node);
  if (!choices) return fail({pod, node}, "cannot allocate all claims");
  auto mine = waiting_[pod->key] = std::make_shared<entry>(entry{{pod, node}});
  for (auto& choice : choices->claims) {
    const auto key = choice.claim->key();
    mine->claims.push_back(key);
    if (dra::is_reserved_for(*choice.claim, pod->uid)) continue;
    ++mine->open;
    if (choice.allocation) {
      all_.devices.assume(key, *choice.allocation);
      mine->allocating.push_back(key);
    }
    start_task(binder_.run_writes(reserve_claim(mine, std::move(choice))));
  }
  if (const auto& status = choices->extended_status) {
    ++mine->open;
    start_task(binder_.run_writes(write_pod_status(mine, extended_status_write(*pod, *status))));
  }
  check();
}

task<> device_reservations::write_pod_status(entry_ptr mine, apiserver::call_ptr call) {
  const auto written = co_await write_object(mine, call);
  if (!written) co_return;
  --mine->open;
  check();
}

task<> device_reservations::reserve_claim(entry_ptr mine, scheduling::device_choice choice) {
  auto& claim = choice.claim;
  auto& allocation = choice.allocation;
  if (choice.is_new) {
    const auto create = apiserver::create(identity(), resource_claims_path, claim->body());
    claim = co_await write_object(mine, create);
    if (!claim) co_return;
    if (!binder_.can_write()) co_return fail(*mine, "the API server is not available");
  }
  // The finalizer is written first, so that the claim cannot be deleted while its devices are in use.
  if (allocation && !has_claim_finalizer(*claim)) {
    api::json::object body(claim->body(), api::json::storage_ptr());
    resourcev1::resource_claim_editor(body).metadata().add_to_finalizers(dra::finalizer);
    const auto add_finalizer = apiserver::update(identity(), resource_claims_path, std::move(body));
    claim = co_await write_object(mine, add_finalizer);
    if (!claim) co_return;
    if (!has_claim_finalizer(*claim)) co_return fail(*mine, "the finalizer could not be added to the ResourceClaim");
    if (!binder_.can_write()) co_return fail(*mine, "the API server is not available");
  }
  const auto set_status = claim_status_write(*claim, *mine->pod->object, std::move(allocation), env_->now());
  claim = co_await write_object(mine, set_status);
  if (!claim) co_return;
  --mine->open;
  mine->written[claim->key()] = claim->revision();
  check();
}

task<api::object_ptr> device_reservations::write_object(const entry_ptr& mine, apiserver::call_ptr call) {
  const auto reply = co_await binder_.write(std::move(call));
  const auto found = waiting_.find(mine->pod->key);
  if (found == waiting_.end() || found->second != mine) co_return nullptr;
  if (reply && reply->ok() && reply->object) co_return reply->object.pointer();
  fail(*mine, write_error(reply));
  co_return nullptr;
}

bool device_reservations::waits_for_binding(const entry_ptr& mine) {
  for (const auto& key : mine->claims) {
    const auto claim = all_.devices.claims().find(key);
    const auto pending = claim ? dra::pending_binding_condition(*claim) : std::string_view();
    if (pending.empty()) continue;
    if (std::exchange(mine->has_timer, true)) return true;
    auto message = fmt::format("waiting for binding conditions for device on node {}: {} of ResourceClaim {}",
                               mine->node, pending, key.name);
    start_task(binder_.run_writes(time_out(mine, binder_.await_binding_timeout(mine->pod, std::move(message)))));
    return true;
  }
  return false;
}

task<> device_reservations::time_out(std::weak_ptr<entry> weak, task<> timeout) {
  co_await timeout;
  const auto mine = weak.lock();
  if (!mine) co_return;
  for (const auto& key : mine->claims)
    if (const auto claim = all_.devices.claims().find(key); claim && dra::allocation_of(*claim))
      all_.devices.mark_timed_out(key);
  check();
}

void device_reservations::check() {
  if (!binder_.can_write()) return; // Looked at again when it is back.
  std::vector<entry_ptr> shown;
  for (auto& [key, each] : waiting_)
    if (each->open == 0 && std::ranges::all_of(each->written, [&](auto& written) {
          auto claim = all_.devices.claims().find(written.first);
          return (claim ? claim->revision() : claims_revision_) >= written.second;
        }))
      shown.push_back(each);
  for (auto& each : shown) {
    auto* node = all_.find(each->node);
    const auto reserved =
        node ? scheduling::check_devices_reserved(*each->pod, all_, *node) : failure("the node no longer exists");
    if (!reserved) {
      fail(*each, reserved.error().message());
      continue;
    }
    if (waits_for_binding(each)) continue;
    forget(each->pod->key, false);
    // Volumes may have gone since the node was chosen.
    if (!binder_.bind_or_reserve(each->pod, each->node)) volumes_.check();
  }
}

void device_reservations::forget(const api::object_key& pod, bool freed) {
  auto mine = waiting_.extract(pod);
  if (mine.empty()) return;
  for (auto& claim : mine.mapped()->allocating)
    all_.devices.withdraw(claim);
  if (freed && !mine.mapped()->allocating.empty()) binder_.wake_for_devices(nullptr);
}

} // namespace troupe::actors::scheduler
