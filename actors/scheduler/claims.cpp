#include "actors/scheduler/reservations.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/scheduler/pod_claims.hpp"
#include <algorithm>

/// A pod whose claims wait for their first consumer: its node is chosen together with volumes that it reaches. The pod
/// counts there from then on, and is bound when its claims are.
namespace troupe::actors::scheduler {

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
    if (waits) binder_.release(pod, node, "running PreBind plugin \"VolumeBinding\": " + failure_of(reply));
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

} // namespace troupe::actors::scheduler
