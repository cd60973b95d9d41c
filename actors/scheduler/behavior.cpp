#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/scheduler/scheduler.hpp"
#include "policies/framework/tunable.hpp"

namespace troupe::actors::scheduler {

const apiserver::user& identity() {
  static const auto who = apiserver::component("system:kube-scheduler");
  return who;
}

void scheduler_state::wake() {
  if (run_sent || !api || !synced() || writes >= config.writes_max) return;
  run_sent = true;
  self->defer("schedule", [this] { run(); });
}

void scheduler_state::run() {
  run_sent = false;
  if (!api || !synced()) return;
  auto now = self->clock().now();
  for (std::size_t tried = 0; tried < config.batch_max && writes < config.writes_max; ++tried) {
    auto pod = queue.take(now);
    if (!pod) break;
    constexpr std::size_t storage_types = 6;
    bool early = (!pod->claims.empty() && storage_known.size() < storage_types) || !knows_devices_for(*pod);
    if (early) queue.failed(pod->key, now);
    else place(pod);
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
    return json::object{{"pod", p.key.text()},      {"queue", p.where},
                        {"attempts", p.attempts},   {"priority", p.priority},
                        {"rejectedBy", std::move(rejectors)}, {"sinceMs", milliseconds_between(p.since, now)}};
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
                                         directory::directory_actor dir, scheduler_config config) {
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
