#include "actors/framework/api_client/call_timer.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/scheduler/scheduler.hpp"
#include <fmt/format.h>

namespace troupe::actors::scheduler {

namespace scheduling = policies::scheduling;

void scheduler_state::write(shared<apiserver::call> call, done_function done) {
  ++writes;
  const auto finish = [this, timer = apiserver::call_timer(call->what),
                       then = std::make_shared<done_function>(std::move(done))](const apiserver::reply* reply) {
    timer.finish(reply ? reply->code : 0);
    --writes;
    (*then)(reply);
    if (queue.active() != 0) wake();
    arm();
  };
  self->request(api, config.call_timeout, call_atom::value, std::move(call))
      .then([finish](const shared<apiserver::reply>& reply) { finish(&*reply); },
            [finish](caf::error&) { finish(nullptr); });
}

void scheduler_state::write_for(const scheduling::pod_ptr& pod, const shared<apiserver::call>& call) {
  write(call, [this, pod, call](const apiserver::reply* reply) {
    // After 404 or 409 the object has changed, which the informer is about to show.
    if (reply && (reply->ok() || reply->code == 404 || reply->code == 409)) return;
    const auto waiting = queue.find(pod->key);
    if (!waiting || waiting->uid != pod->uid || assumed.contains(pod->key)) return;
    events::record(recorder, identity(), config.scheduler_name, "", *pod->object, true, "FailedScheduling",
                   fmt::format("cannot {} {} {}/{}: {}", call->what == apiserver::verb::remove ? "delete" : "update",
                               call->resource, call->ns, call->name,
                               reply ? reply->message() : "timed out waiting for the API server"));
    queue.failed(pod->key, self->clock().now());
  });
}

void scheduler_state::place(const scheduling::pod_ptr& pod) {
  const auto begun = self->clock().now();
  auto chosen = how.place(*pod, all, chance);
  const std::chrono::duration<double> took = self->clock().now() - begun;
  meter.duration->observe(took.count());
  if (!chosen) meter.refused->observe(took.count());
  (chosen ? meter.scheduled : meter.unschedulable)->fetch_add(1, std::memory_order_relaxed);
  if (chosen && policies::dra::has_claims(*pod->object))
    reserve_devices(pod, chosen->node);
  else if (chosen && scheduling::claims_bound(*pod, all.storage))
    bind(pod, chosen->node);
  else if (chosen)
    reserve(pod, chosen->node);
  else
    refuse(pod, std::move(chosen.error()));
}

void scheduler_state::bind(const scheduling::pod_ptr& pod, const std::string& node) {
  env->note({"", "pods"}, pod->key, policies::inspection::stage::scheduled, "scheduler", node);
  all.put_pod(pod->bound_to(node));
  assumed[pod->key] = pod->uid;
  all.withdraw(pod->key);
  write(apiserver::create_subresource(identity(), pods_path, pod->key, "binding", scheduling::binding(*pod, node)),
        [this, pod, node, times = queue.times_of(pod->key)](const apiserver::reply* reply) {
          if (times && reply && reply->ok()) meter.bound(*times, self->clock().now());
          bound(pod, node, reply);
        });
}

void scheduler_state::bound(const scheduling::pod_ptr& pod, const std::string& node, const apiserver::reply* reply) {
  auto waiting = queue.find(pod->key);
  if (reply && reply->ok()) {
    if (waiting && waiting->uid == pod->uid) queue.erase(pod->key);
    events::record(recorder, identity(), config.scheduler_name, "", *pod->object, false, "Scheduled",
                   fmt::format("Successfully assigned {} to {}", pod->key.text(), node));
    return;
  }
  auto why = reply ? std::string(reply->message()) : std::string("timed out waiting for the API server");
  release(pod, node, "running Bind plugin \"DefaultBinder\": " + why);
}

void scheduler_state::release(const scheduling::pod_ptr& pod, const std::string& node, std::string why) {
  reserved.erase(pod->key);
  forget_devices(pod->key, true);
  auto found = assumed.find(pod->key);
  if (found == assumed.end() || found->second != pod->uid) return; // Seen bound, or gone.
  assumed.erase(found);
  all.erase_pod(pod->key);
  auto now = self->clock().now();
  queue.moved(how.plugins(), {scheduling::cluster_event::kind::pod_removed, nullptr, all.find(node)}, now);
  queue.failed(pod->key, now);
  report(pod, {"SchedulerError", "binding rejected: " + why, std::nullopt});
}

void scheduler_state::refuse(const scheduling::pod_ptr& pod, scheduling::diagnosis why) {
  std::optional<std::string> nominated;
  if (why.nodes != 0) {
    auto result = scheduling::preempt(how, *pod, all, why, chance);
    why.post_filter_message = result.message;
    if (!result.waiting) nominated = result.node;
    if (!result.node.empty())
      evict(pod, result);
    else if (!result.waiting)
      all.withdraw(pod->key);
  }
  deallocate_claims(pod, why);
  queue.rejected(pod->key, why.rejectors, self->clock().now());
  report(pod, {"Unschedulable", why.text(), nominated});
}

void scheduler_state::evict(const scheduling::pod_ptr& pod, const scheduling::preemption_result& result) {
  for (auto& victim : result.victims) {
    if (victim->deleting || assumed.contains(victim->key)) continue;
    write_for(pod, apiserver::strategic_patch(identity(), pods_path, victim->key, scheduling::victim_patch(env->now()),
                                              "status"));
    write_for(pod, apiserver::remove(identity(), pods_path, victim->key,
                                     {{"preconditions", api::json::object{{"uid", victim->uid}}}}));
    events::record(recorder, identity(), config.scheduler_name, "", *victim->object, false, "Preempted",
                   fmt::format("Preempted by pod {} on node {}", pod->uid, result.node));
  }
  for (auto& other : all.outranked_on(result.node, pod->priority)) {
    all.withdraw(other->key);
    write_for(pod,
              apiserver::strategic_patch(identity(), pods_path, other->key,
                                         {{"status", api::json::object{{"nominatedNodeName", nullptr}}}}, "status"));
  }
  all.nominate(pod, result.node);
}

void scheduler_state::report(const scheduling::pod_ptr& pod, const scheduling::refusal& why) {
  env->note({"", "pods"}, pod->key, policies::inspection::stage::reported, "scheduler",
            "FailedScheduling: " + why.message);
  events::record(recorder, identity(), config.scheduler_name, "", *pod->object, true, "FailedScheduling", why.message);
  auto patch = scheduling::condition_patch(*pod->object, why, env->now());
  if (!patch || !api) return;
  write_for(pod, apiserver::strategic_patch(identity(), pods_path, pod->key, *patch, "status"));
}

} // namespace troupe::actors::scheduler
