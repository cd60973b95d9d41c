#include "actors/framework/base/send.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "policies/api/pod.hpp"
#include "policies/kubelet/node/shutdown.hpp"
#include "policies/kubelet/pod/placement.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/preemption.hpp"
#include <algorithm>

/// Decides whether a new pod can run on this node. A rejection is final, so it must not rest on outdated data.
namespace troupe::actors::kubelet {

namespace rules = policies::node;

namespace {

using admission_stage = kubelet_state::admission_stage;

/// Runs the checks that depend on neither the Node object nor other pods.
std::optional<rules::refusal> check_host(const kubelet_state& k, corev1::pod pod) {
  if (auto rejection = rules::refuse(pod, k.ctx->config.abilities)) return rejection;
  if (k.going_down) return rules::refusal{std::string(rules::too_late_reason), std::string(rules::too_late_message)};
  return k.pressure.refuse(pod);
}

rules::node_occupants occupants_beside(const kubelet_state& k, const kubelet_state::entry& candidate) {
  rules::node_occupants out;
  for (const auto& [uid, other] : k.pods) {
    if (&other == &candidate || other.gone || other.stage < admission_stage::reserved) continue;
    if (api::is_terminal(*other.pod)) continue;
    const bool terminating = other.pod->deleting() || other.stage == admission_stage::preempted;
    (terminating ? out.terminating : out.staying).push_back(other.pod);
  }
  return out;
}

void reserve_room(kubelet_state& k, kubelet_state::entry& candidate, const rules::refusal& obstacle,
                  std::span<const api::object_ptr> victims) {
  for (const auto& pod : victims) {
    auto& victim = k.pods.at(std::string(pod->uid()));
    const rules::refusal cause{std::string(rules::preempted_reason), std::string(rules::preempted_message)};
    if (!victim.actor) k.start_pod_actor(victim, cause);
    victim.stage = admission_stage::preempted;
    actors::notify(victim.actor, stop_atom::value, cause.reason, cause.message);
  }
  if (std::exchange(candidate.stage, admission_stage::reserved) == admission_stage::reserved) return;
  events::record(k.ctx->config.recorder, k.node_user(), "kubelet", k.ctx->config.facts.name, *candidate.pod, true,
                 "AdmissionDelayed", "Waiting for terminating pods to stop: " + obstacle.message);
}

/// The kubelet's own settings are enough to admit a pod while the API server is away, but not to reject one.
bool starts_without_node(const kubelet_state& k, const kubelet_state::entry& candidate) {
  if (rules::is_static(*candidate.pod) || k.ctx->offline->uses_saved_pods) return true;
  if (k.api) return false;
  const auto own = api::object::make(rules::node_object(k.ctx->config.facts, {}, k.ctx->env->now()));
  return !rules::check_placement(candidate.pod, own, occupants_beside(k, candidate), k.devices).obstacle;
}

/// Returns false if the decision needs the current Node.
bool decide_admission(kubelet_state& k, kubelet_state::entry& candidate) {
  const auto finish = [&](const std::optional<rules::refusal>& rejection) {
    k.start_pod_actor(candidate, rejection);
    return true;
  };
  const corev1::pod pod(*candidate.pod);
  if (candidate.pod->deleting()) return finish({});
  if (const auto rejection = check_host(k, pod)) return finish(rejection);
  // A pod with a start time was admitted before the host restarted. It stays even if the Node has changed since.
  if (pod.status().start_time()) return finish({});
  if (!k.node || corev1::node(*k.node).status().allocatable().empty()) {
    if (starts_without_node(k, candidate)) finish({});
    return true;
  }

  const auto decision = rules::check_placement(candidate.pod, k.node, occupants_beside(k, candidate), k.devices);
  if (!k.labels_written && decision.obstacle && decision.obstacle->reason == "NodeAffinity") return true;
  if (decision.obstacle && candidate.stage < admission_stage::node_read) return false;
  if (!decision.obstacle || !decision.waits) return finish(decision.obstacle);
  reserve_room(k, candidate, *decision.obstacle, decision.victims);
  return true;
}

/// Reads the Node for the pods that have arrived so far. Later pods may depend on a later change to it.
task<> read_node_for_admission(kubelet_state& k) {
  k.reading_node = true;
  for (auto& each : k.pods)
    if (each.second.stage == admission_stage::arrived) each.second.stage = admission_stage::reading_node;
  const auto call = apiserver::get(k.node_user(), {"", "v1", "nodes"}, {"", k.ctx->config.facts.name});
  const auto reply = co_await k.try_call(call, "NodeUnreadable");
  k.reading_node = false;
  if (!reply || !reply->ok() || !k.node) {
    k.retry_later();
    co_return;
  }
  k.node = reply->object;
  k.retry_pause = {};
  for (auto& each : k.pods)
    if (each.second.stage == admission_stage::reading_node) each.second.stage = admission_stage::node_read;
  k.admit_pods();
}

} // namespace

void kubelet_state::admit_pods() {
  std::erase_if(pods, [](const auto& each) {
    const entry& e = each.second;
    return !e.actor && (e.gone || (api::is_terminal(*e.pod) && !e.pod->deleting()));
  });
  std::vector<entry*> waiting;
  for (auto& [uid, each] : pods)
    if (!each.actor) waiting.push_back(&each);
  std::ranges::sort(waiting, {}, [](const entry* each) {
    const corev1::pod pod(*each->pod);
    return std::tuple(!pod.status().start_time(), pod.metadata().creation_timestamp(), each->pod->revision());
  });
  bool needs_node = false;
  for (auto* each : waiting)
    if (!each->actor && !decide_admission(*this, *each)) needs_node = true;
  if (needs_node && api && !reading_node) start_task(read_node_for_admission(*this));
}

caf::result<void> kubelet_state::request_devices(const object_handle& pod) {
  std::vector<std::string> living;
  pod_list running;
  for (const auto& each : active()) {
    living.emplace_back(each->uid());
    if (found_running.contains(living.back())) running.push_back(each);
  }
  // Pods that run without an actor keep their devices too.
  if (!adopted) living.insert(living.end(), found_running.begin(), found_running.end());
  for (const auto& each : unmatched_statics)
    living.push_back(each.config.uid);
  return self->delegate(ctx->config.devices, make_atom::value, pod, std::move(living), share(std::move(running)));
}

} // namespace troupe::actors::kubelet
