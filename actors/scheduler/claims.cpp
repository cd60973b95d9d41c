#include "actors/framework/api_client/client.hpp"
#include "actors/scheduler/scheduler.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/scheduler/pod_claims.hpp"
#include <algorithm>

/// A pod whose claims wait for their first consumer: its node is chosen together with volumes that it reaches. The pod
/// counts there from then on, and is bound when its claims are.
namespace troupe::actors::scheduler {

namespace scheduling = policies::scheduling;
namespace volumes = policies::volumes;

namespace {
const apiserver::resource_path claims_path{"", "v1", "persistentvolumeclaims"},
    volumes_path{"", "v1", "persistentvolumes"};
} // namespace

void scheduler_state::reserve(const scheduling::pod_ptr& pod, const std::string& node) {
  env->note({"", "pods"}, pod->key, policies::inspection::stage::scheduled, "scheduler", node + ", with its volumes");
  auto choices = scheduling::choose_volumes({*pod, all, {}, {}}, *all.find(node));
  all.put_pod(pod->bound_to(node));
  assumed[pod->key] = pod->uid;
  all.withdraw(pod->key);
  reserved[pod->key] = {pod, node};
  for (auto& choice : choices.value_or(std::vector<scheduling::volume_choice>{}))
    choose(pod, node, choice);
  self->delayed_send(self, config.claims_timeout, cancel_atom::value, pod->key.ns, pod->key.name, pod->uid);
}

/// Reserves a free volume for the claim, or asks for a new one on the node. Whoever else changed the object meanwhile
/// was faster.
void scheduler_state::choose(const scheduling::pod_ptr& pod, const std::string& node,
                             const scheduling::volume_choice& choice) {
  auto& object = choice.volume ? choice.volume : choice.claim;
  api::json::object patch;
  const auto version = metav1::object_meta(object->metadata()).resource_version();
  if (choice.volume) {
    if (volumes::belongs_to(*choice.volume, *choice.claim)) return; // The controller binds it.
    const corev1::persistent_volume_editor volume(patch);
    volume.spec().set_claim_ref(volumes::reference_to(*choice.claim));
    volume.metadata().set_resource_version(version).set_in_annotations(volumes::bound_by_controller, "yes");
  } else {
    if (volumes::annotation(*choice.claim, volumes::selected_node) == node) return;
    const corev1::persistent_volume_claim_editor claim(patch);
    claim.metadata().set_resource_version(version).set_in_annotations(volumes::selected_node, node);
  }
  auto& mine = reserved[pod->key];
  ++mine.open;
  mine.written[object->key()] = object->revision();
  auto& path = choice.volume ? volumes_path : claims_path;
  auto& table = choice.volume ? all.storage.volumes : all.storage.claims;
  write(apiserver::merge_patch(identity(), path, object->key(), patch),
        [this, pod, node, &table](const apiserver::reply* reply) {
          auto found = reserved.find(pod->key);
          bool waits = found != reserved.end() && found->second.pod->uid == pod->uid;
          if (waits) --found->second.open;
          if (reply && reply->ok()) {
            if (auto& now = reply->object) {
              auto known = table.find(now->key());
              if (known && known->revision() < now->revision()) table.put(now);
              if (waits) found->second.written[now->key()] = now->revision();
            }
            return look_at_claims();
          }
          if (!waits) return;
          auto why = reply ? std::string(reply->message()) : std::string("timed out waiting for the API server");
          release(pod, node, "running PreBind plugin \"VolumeBinding\": " + why);
        });
}

/// Binds pods whose claims are bound. Where nobody makes a volume on the node any more, another node is looked for.
void scheduler_state::look_at_claims() {
  std::vector<reservation> ready, lost;
  for (auto& [key, each] : reserved) {
    if (each.open > 0) continue;
    if (scheduling::claims_bound(*each.pod, all.storage)) {
      ready.push_back(each);
      continue;
    }
    scheduling::cycle again{*each.pod, all, {}, {}};
    auto* node = all.find(each.node);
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
    reserved.erase(each.pod->key);
    bind(each.pod, each.node);
  }
  for (auto& each : lost)
    release(each.pod, each.node, "running PreBind plugin \"VolumeBinding\": the node has no volume for the pod");
}

} // namespace troupe::actors::scheduler
