#include "actors/framework/controller/controller.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/controller/steps.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/batching.hpp"
#include "actors/framework/informer/cause.hpp"
#include "policies/framework/health/problems/object_skipped.hpp"
#include "policies/framework/health/problems/reconcile_failing.hpp"

#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <utility>

/// The loop: informers fill the queue, the queue feeds plans.
namespace troupe::actors::controller {

const api::object_table& tables::of(const api::group_resource& type) const {
  static const api::object_table none;
  auto found = all_.find(type);
  return found == all_.end() ? none : found->second;
}

void controller_state::follow(const api::group_resource& type) { dependencies(self, directory).follow(type.text()); }

/// Of types that went, the informers tell no more; what they had is gone before.
void controller_state::types_changed(const policies::schema::registry& types) {
  types_known = types.complete();
  auto now = what.more_types(types);
  for (auto& type : view.more)
    if (std::ranges::find(now, type) == now.end()) {
      std::erase(what.types, type);
      seen.erase(type);
      view.erase(type);
      dependencies(self, directory).forget(roles::informer_of(type.text()));
    }
  for (auto& type : now)
    if (std::ranges::find(what.types, type) == what.types.end()) {
      what.types.push_back(type);
      follow(type);
    }
  view.more = std::move(now);
  pump();
}

void controller_state::members_changed(const node_list& members) {
  if (on_members) return on_members(members);
  if (!what.member_keys) return;
  view.members = members;
  what.member_keys(view, [this](const api::object_key& key) { queue.add(key); });
  pump();
}

void controller_state::process_backlog() {
  backlog.process([this](const informer::update& u) { changed(u); });
  backlog.empty() ? pump() : self->defer("process_backlog", [this] { process_backlog(); });
}

void controller_state::changed(const informer::update& u) {
  if (std::ranges::find(what.types, u.type) == what.types.end()) return; // The type was deleted.
  auto& table = view.of(u.type);
  if (u.replace) {
    for (const auto& removal : informer::removals(table, u))
      add_keys(u.type, removal);
    if (what.on_replace) what.on_replace();
  }
  // What goes is told before the table forgets it, what comes after the table knows it: plans look things up.
  for (auto& c : u.changes)
    if (!c.after) add_keys(u.type, c);
  informer::apply(table, u);
  for (auto& c : u.changes)
    if (c.after) add_keys(u.type, c);
  seen[u.type] = u.revision;
  check_echoes();
}

/// An object that a rule cannot take must not keep the controller from all others.
void controller_state::add_keys(const api::group_resource& type, const informer::change& c) {
  const auto* pod_owner =
      type.resource == "pods" && c.before && !what.creates_pods_once ? c.before->controller_owner() : nullptr;
  const auto cause = informer::cause_of(c);
  const bool is_starting = type.group.empty() && type.resource == "pods" && type != what.key_type() && c.before &&
                           c.after && controllers::is_start_step(*c.before, *c.after);
  try {
    what.keys(type, c, view, [&](const api::object_key& key) {
      if (const auto owner = pod_owner ? view.of(what.key_type()).find(key) : nullptr;
          owner && owner->uid() == api::string_at(*pod_owner, {"uid"}))
        loops.pod_changed(*owner, *c.before, c.after.pointer().get(), seen[type], env->now());
      if (!c.after && type == what.key_type() && key == c.before->key()) queue.cancel_delay(key);
      const auto now = self->clock().now();
      queue.add_after(key, now, is_starting ? bursts.record_step(key, now) : policies::queueing::duration{});
      causes.add(key, cause);
      added.try_emplace(key, now);
      meter->adds->fetch_add(1, std::memory_order_relaxed);
    });
  } catch (const std::exception& e) {
    report_exception(type.text() + "/" + (c.after ? c.after : c.before)->key().text(), e);
  }
}

void controller_state::pump() {
  // A plan without work ends at once and comes back here: the loop below takes the next key.
  if (pumping || !synced() || !api) return;
  const tracing::scope untraced({}, "pump");
  pumping = true;
  std::size_t begun = 0;
  while (jobs.size() < what.in_work_max && begun < plans_in_turn) {
    auto key = queue.take(self->clock().now());
    if (!key) break;
    if (auto since = added.extract(*key)) {
      const std::chrono::duration<double> waited = self->clock().now() - since.mapped();
      meter.value().waited->observe(waited.count());
    }
    ++begun;
    begin(*key);
  }
  pumping = false;
  // Others have their turn before the rest.
  if (begun == plans_in_turn && !std::exchange(continuing, true))
    self->defer("continue", [this] {
      continuing = false;
      pump();
    });
  arm_timer();
}

void controller_state::arm_timer() {
  meter.value().depth->store(static_cast<std::int64_t>(queue.ready()), std::memory_order_relaxed);
  auto due = queue.next_due();
  if (!due || (armed && *armed <= *due)) return;
  armed = due;
  auto delay = std::max(*due - self->clock().now(), policies::queueing::duration{0});
  self->after("requeue", delay, [this] {
    armed.reset();
    pump();
  });
}

/// A new spec ends the backoff, because scaling down is how an administrator frees capacity.
policies::queueing::duration controller_state::capacity_backoff_left(const api::object_key& key, const job& next) {
  const auto found = out_of_capacity.find(key);
  if (found == out_of_capacity.end()) return {};
  const auto& [owner, until] = found->second;
  if (next.owner && next.owner->uid() == owner->uid() && next.owner->generation() == owner->generation() &&
      next.begun < until)
    return until - next.begun;
  out_of_capacity.erase(found);
  return {};
}

void controller_state::begin(const api::object_key& key) {
  job j;
  j.begun = self->clock().now();
  const auto span = causes.take(key, j.begun, "reconcile");
  if (tracing::is_active()) tracing::set_detail(subject_of(key));
  j.owner = view.of(what.key_type()).find(key);
  if (const auto left = capacity_backoff_left(key, j); left > policies::queueing::duration::zero()) {
    queue.add_after(key, j.begun, left);
    causes.add_after(key, j.begun, left);
    return queue.done(key);
  }
  try {
    j.plan = what.plan(view, key, env->now());
  } catch (const std::exception& e) {
    report_exception(subject_of(key), e);
    tracing::set_failed();
    queue.retry(key, self->clock().now());
    return queue.done(key);
  }
  throttle(key, j);
  if (unconfirmed) j.owner ? unconfirmed->assign_names(key, j.plan, view.of({"", "pods"})) : unconfirmed->forget(key);
  j.round = ++rounds;
  env->note(what.key_type(), key, policies::inspection::stage::reconciled, what.name + " controller",
            intent_of(j.plan));
  for (auto& e : j.plan.events)
    record(e, {}, {});
  if (!j.plan.batches.empty())
    spdlog::debug("controller: plan name={} key={} reason=\"{}\"", what.name, key.text(), j.plan.reason);
  jobs[key] = std::move(j);
  start_task(run_plan(key));
}

namespace {

api::json::object describe(const controller_state& s) {
  namespace json = api::json;
  auto now = s.self->clock().now();
  return {{"controller", s.what.name},
          {"apiServer", bool(s.api)},
          {"synced", s.synced()},
          {"ready", s.queue.ready()},
          {"inWork", listed(s.jobs,
                            [](auto& each) {
                              auto& [key, job] = each;
                              return json::object{{"key", key.text()},
                                                  {"reason", job.plan.reason},
                                                  {"stepsOpen", job.open},
                                                  {"error", job.error ? job.error->message() : ""},
                                                  {"unseenWrites", job.echoes.size()}};
                            })},
          {"later", listed(s.queue.later(), [&](auto& each) {
             return json::object{{"key", each.second.text()},
                                 {"failures", s.queue.failures(each.second)},
                                 {"dueInMs", milliseconds_between(now, each.first)}};
           })}};
}

} // namespace

caf::behavior controller(controller_state::self_pointer self, binding what, environment_ptr env,
                         const directory::directory_actor& directory, controller_config config) {
  auto& s = self->state;
  s.what = std::move(what);
  if (s.what.accepts_batches) informer::accept_batches(*self);
  s.meter.emplace(s.what.name);
  s.env = std::move(env);
  s.config = config;
  s.config.calls_max = tunable("controller.calls", config.calls_max);
  s.what.in_work_max = tunable("controller.keys_in_work", s.what.in_work_max);
  if (s.what.creates_pods_once) s.unconfirmed = std::make_unique<controllers::unconfirmed_pods>(s.env->random()());
  s.queue = policies::queueing::retry_queue<api::object_key>(config.retry);
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, s.api, [&s] { s.pump(); });
  needs.bind(roles::event_recorder, s.recorder);
  s.directory = directory;
  for (auto& type : s.what.types)
    s.follow(type);
  if (s.what.more_types) {
    s.types_changed(*s.env->types());
    needs.subscribe(roles::resource_types);
  }
  if (s.what.track_members) s.on_members = s.what.track_members(s);
  if (s.what.member_keys || s.on_members) needs.subscribe(roles::membership);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](changed_atom, const shared<informer::update>& u) {
        if (self->state.backlog.add(u)) self->state.process_backlog();
      },
      [=](changed_atom, const types::type_set& now) { self->state.types_changed(*now.types); },
      [=](nodes_atom, const shared<node_list>& members) { self->state.members_changed(*members); },
  };
}

// Reports the keys that make no progress: those that keep failing, and those that run in a loop.

std::string controller_state::subject_of(const api::object_key& key) const {
  return what.key_type().text() + "/" + key.text();
}

void controller_state::report_result(const api::object_key& key, const std::string& error) const {
  if (error.empty()) return problems.clear(health::reconcile_failing, subject_of(key));
  problems.raise(health::reconcile_failing, subject_of(key),
                 fmt::format("the {} controller keeps failing: {}", what.name, error), failure_grace);
}

void controller_state::report_exception(const std::string& subject, const std::exception& error) const {
  problems.record(health::object_skipped, subject,
                  fmt::format("the {} controller cannot process the object: {}", what.name, error.what()));
}

void controller_state::throttle(const api::object_key& key, job& j) {
  for (auto& steps : j.plan.batches)
    for (auto& each : steps)
      if (each.what == controllers::action::update) each.before = std::as_const(view).of(each.type).find(each.key);
  const auto found = j.owner ? loops.throttle(*j.owner, j.plan, j.begun) : std::nullopt;
  const auto known = looping.find(key);
  if (known != looping.end() && (!found || found->reason != known->second.reason)) {
    problems.clear(known->second, subject_of(key));
    looping.erase(known);
  }
  if (!found) return;
  problems.raise(found->kind, subject_of(key), found->cause);
  if (looping.try_emplace(key, found->kind).second)
    j.plan.events.push_back({j.owner, true, found->reason, found->cause});
}

} // namespace troupe::actors::controller
