#include "actors/cloud_controller/controller.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/cloud_controller/instance.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

/// The loop: informers fill the queue, tasks ask the provider and write what it says.
namespace troupe::actors::cloud {

namespace {
constexpr const char* sync_reason = "CloudSyncFailing";
} // namespace

std::string task::subject() const {
  constexpr std::array<const char*, 5> names{"provider", "services/", "load balancers", "nodes/", "routes"};
  return names.at(static_cast<std::size_t>(what)) + key.text();
}

void controller_state::follow(const char* type) {
  if (followed.insert(type).second) dependencies(self, directory).follow(type);
}

void controller_state::node_changed(const informer::change& c) {
  const bool both = c.before && c.after;
  if (told_nodes && (!both || rules::balancer_node(*c.before) != rules::balancer_node(*c.after))) {
    told_nodes.reset();
    for (auto& [key, unused] : balancers)
      queue.add({task::kind::balancer, key});
  }
  if (!facts) return;
  if (facts->instances && c.after &&
      (both ? rules::instance_concerned(*c.before, *c.after) : rules::has_instance(*c.after)))
    queue.add({task::kind::instance, c.after->key()});
  if (facts->routes && (!both || rules::route_of(*c.before) != rules::route_of(*c.after)))
    queue.add({task::kind::routes});
}

void controller_state::changed(const informer::update& u) {
  auto& kind = u.type.resource;
  informer::apply(kind == "services" ? services : kind == "nodes" ? nodes : slices, u);
  synced.insert(u.type.text());
  if (u.replace) { // What went meanwhile is not among the changes.
    told_nodes.reset();
    for (auto& [key, unused] : balancers)
      queue.add({task::kind::balancer, key});
    if (facts && facts->routes) queue.add({task::kind::routes});
  }
  for (auto& c : u.changes) {
    auto& object = c.after ? *c.after : *c.before;
    if (kind == "nodes") {
      node_changed(c);
    } else if (kind == "services") {
      if (policies::services::is_balanced(object) || rules::has_cleanup_finalizer(object) ||
          balancers.contains(object.key()))
        queue.add({task::kind::balancer, object.key()});
    } else {
      const auto key = policies::services::service_of_slice(object);
      auto service = balancers.contains(key) ? services.find(key) : nullptr;
      if (service && policies::services::keeps_client_addresses(*service)) queue.add({task::kind::balancer, key});
    }
  }
  pump();
}

void controller_state::pump() {
  // A task without work ends at once and comes back here: the loop below takes the next.
  if (pumping || !api || !provider || synced.size() < followed.size()) return;
  pumping = true;
  const auto now = self->clock().now();
  while (now >= paused_until && queue.in_work() < config.in_work_max && synced.size() == followed.size()) {
    auto t = queue.take(now);
    if (!t) break;
    if (t->what == task::kind::describe)
      describe_provider(*t);
    else if (!facts)
      done(*t); // All is looked at when it has described itself.
    else if (t->what == task::kind::balancer)
      sync_balancer(*t);
    else if (t->what == task::kind::all_balancers)
      compare_balancers(*t);
    else if (t->what == task::kind::instance)
      sync_instance(*t);
    else
      sync_routes(*t);
  }
  pumping = false;
  if (queue.in_work() >= config.in_work_max) return; // The end of a task comes back here.
  auto due = now < paused_until ? paused_until : queue.next_due();
  if (!due || (armed && *armed <= *due)) return;
  armed = due;
  self->delayed_send(self, std::max<caf::timespan>(*due - now, std::chrono::milliseconds(1)), tick_atom::value);
}

void controller_state::describe_provider(const task& t) {
  ask(rules::operation::describe, {}, [this, t](const rules::answer& a) {
    if (!a.ok()) return retry(t, a.error);
    facts = rules::facts_of(a.body);
    spdlog::debug("cloud: provider name=\"{}\"", facts->name);
    // It may be another one, or have forgotten everything.
    for (auto& [key, unused] : balancers)
      ask_again(key);
    for (auto& service : services)
      if (policies::services::is_balanced(*service) || rules::has_cleanup_finalizer(*service))
        queue.add({task::kind::balancer, service->key()});
    if (facts->instances)
      for (auto& node : nodes)
        queue.add({task::kind::instance, node->key()});
    if (facts->balancers && facts->resync.count() > 0) queue.add({task::kind::all_balancers});
    if (facts->routes) queue.add({task::kind::routes});
    done(t);
  });
}

void controller_state::done(const task& t, std::optional<api::duration> again) {
  problems.clear(sync_reason, t.subject());
  if (t.what == task::kind::balancer) report_overwrites(t);
  queue.forget(t);
  if (again && again->count() > 0) queue.add_after(t, self->clock().now(), *again);
  queue.done(t);
  pump();
}

void controller_state::retry(const task& t, std::string_view why) {
  if (why != last_failure && !why.empty()) {
    last_failure = why;
    spdlog::warn("cloud: retrying key=\"{}\" error={}", t.key.text(), api::json::serialize(api::json::string(why)));
  }
  problems.raise({sync_reason, t.subject(), std::string(why.empty() ? "another client keeps changing the object" : why),
                  "Check the cloud provider and the object's Events. The cloud controller keeps retrying.",
                  t.what == task::kind::balancer},
                 std::chrono::minutes(2));
  queue.retry(t, self->clock().now());
  queue.done(t);
  pump();
}

void controller_state::ask(std::string_view operation, api::json::object request, const on_answer& then) {
  if (!provider) return then({.error = "the provider is unavailable"});
  request["cluster"] = config.cluster_id;
  const caf::timespan limit = facts ? facts->timeout : rules::provider_facts{}.timeout;
  self->request(provider, limit, call_atom::value, std::string(operation), api::json::serialize(request))
      .then(
          [this, operation, then](const std::string& text) {
            auto answer = rules::read_answer(operation, text);
            if (answer.retry_after)
              paused_until =
                  std::max<policies::queueing::instant>(paused_until, self->clock().now() + *answer.retry_after);
            then(answer);
          },
          [then](caf::error& e) {
            then({.error = e == caf::sec::request_timeout ? "the provider did not respond in time" : text_of(e)});
          });
}

void controller_state::call(const apiserver::call_ptr& what, const on_reply& then) {
  auto unavailable = [then](const std::string& why) {
    then({.code = 503, .object = api::object::make(api::service_unavailable(why).document())});
  };
  if (!api) return unavailable("the API server is not available");
  self->request(api, config.call_timeout, call_atom::value, what)
      .then([then](const shared<apiserver::reply>& r) { then(*r); },
            [unavailable](caf::error& e) { unavailable(text_of(e)); });
}

void controller_state::record(const api::object& about, bool warning, std::string_view reason,
                              std::string message) const {
  events::record(recorder, who, about.kind() == "Service" ? "service-controller" : "cloud-node-controller", {}, about,
                 warning, reason, std::move(message));
}

namespace {

api::json::object describe(const controller_state& s) {
  return {{"provider", s.facts ? s.facts->name : std::string()},
          {"ready", s.queue.ready()},
          {"inWork", s.queue.in_work()},
          {"later", s.queue.delayed()},
          {"pausedMs", std::max<std::int64_t>(0, milliseconds_between(s.self->clock().now(), s.paused_until))},
          {"lastFailure", s.last_failure},
          {"loadBalancers", listed(s.balancers, [](auto& each) {
             return api::json::object{
                 {"service", each.first.text()}, {"version", each.second.version}, {"refusal", each.second.refusal}};
           })}};
}

} // namespace

caf::behavior controller(controller_state::self_pointer self, environment_ptr env,
                         const directory::directory_actor& directory, controller_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = directory;
  s.queue = policies::queueing::retry_queue<task>(config.retry);
  s.config = std::move(config);
  const dependencies needs(self, directory);
  needs.bind("apiserver", s.api, [&s] { s.pump(); });
  needs.bind("events", s.recorder);
  needs.subscribe(provider_role, [&s](const caf::strong_actor_ptr& provider) {
    s.provider = caf::actor_cast<provider_actor>(provider);
    s.queue.add({task::kind::describe});
    s.pump();
  });
  s.follow("services");
  s.follow("nodes");
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](changed_atom, const std::string& ns, const std::string& service) {
        self->state.ask_again({ns, service});
        self->state.pump();
      },
      [self](tick_atom) {
        auto& state = self->state;
        if (state.armed && *state.armed <= self->clock().now())
          state.armed.reset(); // Else a sooner one has replaced it.
        state.pump();
      },
  };
}

} // namespace troupe::actors::cloud
