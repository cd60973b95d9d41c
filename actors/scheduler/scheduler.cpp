#include "actors/scheduler/scheduler.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/recorder.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/scheduler/preemption.hpp"
#include <fmt/format.h>

namespace troupe::actors::scheduler {

void deferred_resizes::observe(const scheduling::pod_info& pod) {
  if (!scheduling::may_preempt_for_resize(pod)) return;
  if (corev1::pod(*pod.object).spec().scheduler_name() != owner_.config.scheduler_name) return;
  pods_.insert(pod.key);
  if (!std::exchange(running_, true)) start_task(run());
}

task<> deferred_resizes::run() {
  bool failed = false;
  while (!pods_.empty()) {
    // The pause lets the informer show the deletions of the last round.
    const caf::timespan pause = std::chrono::seconds(std::exchange(failed, false) ? 10 : 1);
    co_await wait_for(owner_.self->core(), pause);
    const auto keys = pods_;
    for (const auto& key : keys) {
      if (!owner_.synced()) break;
      const auto pod = owner_.all.find_pod(key);
      if (!pod || !scheduling::may_preempt_for_resize(*pod)) {
        pods_.erase(key);
        continue;
      }
      const auto victims = scheduling::resize_victims(*pod, owner_.all);
      for (const auto& victim : victims) {
        // The resize may have been granted or reverted during the last deletion.
        if (owner_.all.find_pod(key) != pod) break;
        const bool deleted = co_await preempt(pod, victim);
        failed = failed || !deleted;
      }
    }
  }
  running_ = false;
}

task<bool> deferred_resizes::preempt(scheduling::pod_ptr pod, scheduling::pod_ptr victim) {
  auto condition = scheduling::victim_patch(owner_.env->now());
  corev1::pod_editor(condition).metadata().set_uid(victim->uid);
  api::json::object options;
  options["preconditions"].emplace_object()["uid"] = victim->uid;
  std::vector<apiserver::call_ptr> requests;
  requests.push_back(apiserver::strategic_patch(identity(), pods_path, victim->key, condition, "status"));
  requests.push_back(apiserver::remove(identity(), pods_path, victim->key, std::move(options)));
  for (const auto& request : requests) {
    if (!owner_.can_write()) co_return false;
    const auto reply = co_await owner_.write(request);
    owner_.resume();
    if (reply && reply->ok()) continue;
    if (reply && (reply->code == 404 || reply->code == 409)) co_return true;
    events::record(owner_.recorder, identity(), owner_.config.scheduler_name, "", *pod->object, true,
                   "FailedScheduling",
                   fmt::format("cannot preempt pod {} for the resize: {}", victim->key.text(), write_error(reply)));
    co_return false;
  }
  events::record(owner_.recorder, identity(), owner_.config.scheduler_name, "", *victim->object, false, "Preempted",
                 fmt::format("Preempted by pod {} on node {}", pod->uid, pod->node_name));
  co_return true;
}

const apiserver::user& identity() {
  static const auto who = apiserver::component("system:kube-scheduler");
  return who;
}

void scheduler_state::wake() {
  if (run_sent || !api || !synced() || writes >= config.writes_max) return;
  run_sent = true;
  const tracing::scope untraced({}, "schedule");
  self->defer("schedule", [this] { run(); });
}

void scheduler_state::run() {
  run_sent = false;
  if (!api || !synced()) return;
  auto now = self->clock().now();
  for (std::size_t tried = 0; tried < config.batch_max && writes < config.writes_max; ++tried) {
    auto pod = queue.take(now);
    if (!pod) break;
    const auto span = causes.take(pod->key, now, "schedule pod");
    if (tracing::is_active()) tracing::set_detail("pods/" + pod->key.text());
    causes.add(pod->key, tracing::current()); // The pod may wait for its claims or for another attempt.
    constexpr std::size_t storage_types = 6;
    bool early = (!pod->claims.empty() && storage_known.size() < storage_types) || !knows_devices_for(*pod);
    if (early)
      queue.failed(pod->key, now);
    else
      place(pod);
  }
  resume();
}

void scheduler_state::resume() {
  if (queue.active() != 0) wake();
  arm();
}

void scheduler_state::arm() {
  meter.show(queue);
  auto due = queue.next_due();
  if (!due || (timer_due && *timer_due <= *due)) return;
  timer_due = due;
  auto now = self->clock().now();
  auto delay = *due > now ? *due - now : policies::queueing::duration::zero();
  const tracing::scope untraced({}, "end_backoff");
  timer.restart(delay);
}

void scheduler_state::end_backoff() {
  timer_due.reset();
  run();
}

namespace {

api::json::object describe(const scheduler_state& s) {
  namespace json = api::json;
  auto now = s.self->clock().now();
  static const auto plugins = policies::scheduling::default_plugins();
  auto pods = s.queue.oldest(listed_max);
  auto waiting = listed(pods, [&](const policies::scheduling::scheduling_queue::view& p) {
    json::array rejectors;
    for (std::size_t i = 0; i < plugins.size(); ++i)
      if ((p.rejectors >> i & 1U) != 0) rejectors.emplace_back(plugins[i].name);
    return json::object{{"pod", p.key.text()},
                        {"queue", p.where},
                        {"attempts", p.attempts},
                        {"priority", p.priority},
                        {"rejectedBy", std::move(rejectors)},
                        {"sinceMs", milliseconds_between(p.since, now)}};
  });
  waiting["count"] = s.queue.size();
  return {{"apiServer", bool(s.api)},
          {"synced", s.synced()},
          {"nodes", s.all.size()},
          {"pods", s.all.pods().size()},
          {"assumed", s.assumed.size()},
          {"waitingForClaims", s.volume_claims.size() + s.device_claims.size()},
          {"writesUnderWay", s.writes},
          {"active", s.queue.active()},
          {"backingOff", s.queue.backing_off()},
          {"unschedulable", s.queue.unschedulable()},
          {"waiting", std::move(waiting)}};
}

} // namespace

scheduler_actor::behavior_type scheduler(scheduler_state::self_pointer self, environment_ptr env,
                                         const directory::directory_actor& dir, scheduler_config config) {
  config.writes_max = tunable("scheduler.writes", config.writes_max);
  config.batch_max = tunable("scheduler.batch", config.batch_max);
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.directory = dir;
  s.chance = s.env->random();
  s.queue = policies::scheduling::scheduling_queue(s.config.queue);
  s.how = policies::scheduling::algorithm(policies::scheduling::default_plugins(), s.config.search);
  const dependencies needs(self, dir);
  needs.bind(roles::api_server, s.api, [&s] {
    s.device_claims.check();
    s.wake();
  });
  needs.bind(roles::event_recorder, s.recorder);
  for (auto* type : {"namespaces", "nodes", "pods", "services", "poddisruptionbudgets.policy", "persistentvolumeclaims",
                     "persistentvolumes", "storageclasses.storage.k8s.io", "csinodes.storage.k8s.io",
                     "csidrivers.storage.k8s.io", "csistoragecapacities.storage.k8s.io"})
    needs.follow(type);
  needs.follow(policies::dra::classes_type.text());
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) {
        // The handlers of other types expect complete lists.
        if (u->type.resource != "pods") return self->state.changed(*u);
        if (self->state.backlog.add(u)) self->state.process_backlog();
      },
  };
}

} // namespace troupe::actors::scheduler
