#include "actors/cloud_controller/controller.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/cause.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/cloud_controller/instance.hpp"
#include "policies/framework/health/problems/balancer_sync_failing.hpp"
#include "policies/framework/health/problems/cloud_sync_failing.hpp"
#include "policies/framework/outside_text.hpp"
#include <spdlog/spdlog.h>

/// The loop: informers fill the queue, tasks ask the provider and write what it says.
namespace troupe::actors::cloud {

namespace {

rules::answer provider_failure(std::string reason) { return {.error = std::move(reason)}; }

apiserver::reply api_failure(const std::string& reason) {
  return {.code = 503, .object = api::object::make(api::service_unavailable(reason).document())};
}
} // namespace

std::string work_item::subject() const {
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
      queue.add({work_item::kind::balancer, key});
  }
  if (!facts) return;
  if (facts->instances && c.after &&
      (both ? rules::instance_concerned(*c.before, *c.after) : rules::has_instance(*c.after)))
    queue.add({work_item::kind::instance, c.after->key()});
  if (facts->routes && (!both || rules::route_of(*c.before) != rules::route_of(*c.after)))
    queue.add({work_item::kind::routes});
}

void controller_state::changed(const informer::update& u) {
  auto& kind = u.type.resource;
  informer::apply(kind == "services" ? services : kind == "nodes" ? nodes : slices, u);
  synced.insert(u.type.text());
  if (u.replace) { // What went meanwhile is not among the changes.
    told_nodes.reset();
    for (auto& [key, unused] : balancers)
      queue.add({work_item::kind::balancer, key});
    if (facts && facts->routes) queue.add({work_item::kind::routes});
  }
  for (auto& c : u.changes) {
    auto& object = c.after ? *c.after : *c.before;
    const auto add_balancer = [&](const api::object_key& key) {
      queue.add({work_item::kind::balancer, key});
      causes.add({work_item::kind::balancer, key}, informer::cause_of(c));
    };
    if (kind == "nodes") {
      node_changed(c);
    } else if (kind == "services") {
      if (policies::services::is_balanced(object) || rules::has_cleanup_finalizer(object) ||
          balancers.contains(object.key()))
        add_balancer(object.key());
    } else {
      const auto key = policies::services::service_of_slice(object);
      auto service = balancers.contains(key) ? services.find(key) : nullptr;
      if (service && policies::services::keeps_client_addresses(*service)) add_balancer(key);
    }
  }
  pump();
}

void controller_state::pump() {
  // A task without work ends at once and comes back here: the loop below takes the next.
  if (pumping || !api || !provider || synced.size() < followed.size()) return;
  const tracing::scope untraced({}, "pump");
  pumping = true;
  const auto now = self->clock().now();
  while (now >= paused_until && queue.in_work() < config.in_work_max && synced.size() == followed.size()) {
    auto t = queue.take(now);
    if (!t) break;
    const auto span = causes.take(*t, now, "reconcile");
    if (tracing::is_active()) tracing::set_detail(t->subject());
    if (t->what == work_item::kind::describe)
      start_task(describe_provider(*t));
    else if (!facts)
      done(*t); // All is looked at when it has described itself.
    else if (t->what == work_item::kind::balancer)
      start_task(sync_balancer(*t));
    else if (t->what == work_item::kind::all_balancers)
      start_task(compare_balancers(*t));
    else if (t->what == work_item::kind::instance)
      start_task(sync_instance(*t));
    else
      start_task(sync_routes(*t));
  }
  pumping = false;
  if (queue.in_work() >= config.in_work_max) return; // The end of a task comes back here.
  auto due = now < paused_until ? paused_until : queue.next_due();
  if (!due || (armed && *armed <= *due)) return;
  armed = due;
  self->after("requeue", std::max<caf::timespan>(*due - now, std::chrono::milliseconds(1)), [this] {
    if (armed && *armed <= self->clock().now()) armed.reset(); // Otherwise an earlier timer has replaced this one.
    pump();
  });
}

task<> controller_state::describe_provider(work_item t) {
  const auto response = co_await call_provider(rules::operation::describe);
  if (!response.ok()) co_return retry(t, response.error);
  const auto& described = facts.emplace(rules::facts_of(response.body));
  spdlog::debug("cloud: provider name=\"{}\"", described.name);
  // It may be another one, or have forgotten everything.
  for (auto& [key, unused] : balancers)
    ask_again(key);
  for (auto& service : services)
    if (policies::services::is_balanced(*service) || rules::has_cleanup_finalizer(*service))
      queue.add({work_item::kind::balancer, service->key()});
  if (described.instances)
    for (auto& node : nodes)
      queue.add({work_item::kind::instance, node->key()});
  if (described.balancers && described.resync.count() > 0) queue.add({work_item::kind::all_balancers});
  if (described.routes) queue.add({work_item::kind::routes});
  done(t);
}

void controller_state::done(const work_item& t, std::optional<api::duration> again) {
  problems.clear(health::cloud_sync_failing, t.subject());
  if (t.what == work_item::kind::balancer) report_overwrites(t);
  queue.forget(t);
  if (again && again->count() > 0) queue.add_after(t, self->clock().now(), *again);
  queue.done(t);
  pump();
}

void controller_state::retry(const work_item& t, std::string_view why) {
  if (why != last_failure && !why.empty()) {
    last_failure = why;
    // The error can be a webhook's message about a tenant's Service.
    const auto cause = policies::outside_text::from_tenants(policies::secrecy::none, why);
    spdlog::warn("cloud: retrying key=\"{}\" error={:?}", t.key.text(), cause.shown_to(policies::audience::node_log()));
  }
  problems.raise(t.what == work_item::kind::balancer ? health::balancer_sync_failing : health::cloud_sync_failing,
                 t.subject(), std::string(why.empty() ? "another client keeps changing the object" : why));
  queue.retry(t, self->clock().now());
  causes.retry(t);
  queue.done(t);
  pump();
}

task<rules::answer> controller_state::call_provider(std::string_view operation, api::json::object request) {
  if (!provider) co_return provider_failure("the provider is unavailable");
  request["cluster"] = config.cluster_id;
  const caf::timespan limit = facts.value_or(rules::provider_facts()).timeout;
  const std::string method(operation), body = api::json::serialize(request);
  const auto text = co_await self->request(provider, limit, call_atom::value, method, body).or_error();
  if (!text && text.error() != caf::sec::request_timeout) co_return provider_failure(text_of(text.error()));
  if (!text) co_return provider_failure("the provider did not respond in time");
  auto response = rules::read_answer(operation, *text);
  if (response.retry_after)
    paused_until = std::max<policies::queueing::instant>(paused_until, self->clock().now() + *response.retry_after);
  co_return response;
}

task<apiserver::reply> controller_state::call_api(apiserver::call_ptr request) {
  if (!api) co_return api_failure("the API server is not available");
  const apiserver::client server(self->core(), api, config.call_timeout);
  const auto reply = co_await server.execute(std::move(request)).or_error();
  if (!reply) co_return api_failure(text_of(reply.error()));
  co_return **reply;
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

controller_actor::behavior_type controller(controller_state::self_pointer self, environment_ptr env,
                                           const directory::directory_actor& directory, controller_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = directory;
  s.queue = policies::queueing::retry_queue<work_item>(config.retry);
  s.config = std::move(config);
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, s.api, [&s] { s.pump(); });
  needs.bind(roles::event_recorder, s.recorder);
  needs.subscribe(roles::cloud_provider, [&s](const provider_actor& provider) {
    s.provider = provider;
    s.queue.add({work_item::kind::describe});
    s.pump();
  });
  s.follow("services");
  s.follow("nodes");
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](refresh_atom, const std::string& ns, const std::string& service) {
        self->state.ask_again({ns, service});
        self->state.pump();
      },
  };
}

// Nodes, and the routes to their pods.

namespace {
const apiserver::resource_path nodes_path{"", "v1", "nodes"};

apiserver::call_ptr node_write(const apiserver::user& user, const api::object& node, const rules::node_step& step) {
  using kind = rules::node_step::kind;
  if (step.what != kind::remove)
    return apiserver::merge_patch(user, nodes_path, node.key(), step.patch, step.what == kind::patch ? "" : "status");
  // A node that has reported since the request to the provider must stay.
  api::json::object options{
      {"preconditions", {{"uid", node.uid()}, {"resourceVersion", std::to_string(node.revision())}}}};
  return apiserver::remove(user, nodes_path, node.key(), std::move(options));
}
} // namespace

task<> controller_state::sync_instance(work_item t) {
  using kind = rules::node_step::kind;
  auto node = nodes.find(t.key);
  if (!node || !rules::has_instance(*node)) co_return done(t);
  const api::json::object request{{"name", node->name()},
                                  {"providerID", corev1::node(*node).spec().provider_id()},
                                  {"address", rules::internal_address(*node)}};
  auto instance = co_await call_provider(rules::operation::get_instance, request);
  if (!instance.ok()) co_return retry(t, instance.error);
  for (;;) {
    const auto step = rules::next_node_step(*node, instance.body);
    if (step.what == kind::wait) co_return retry(t, "the provider has no instance for node " + t.key.name);
    if (step.what == kind::none) break;
    const auto reply = co_await call_api(node_write(who, *node, step));
    if (reply.code == 404 || reply.code == 409) co_return retry(t, "");
    if (!reply.ok()) co_return retry(t, reply.message());
    if (step.what == kind::remove) {
      record(*node, false, "DeletingNode",
             fmt::format("Deleting node {} because it does not exist in the cloud provider", node->name()));
      co_return done(t);
    }
    if (step.what == kind::patch && rules::has_taint(*node, rules::uninitialized_taint))
      record(*node, false, "Synced", "Node synced successfully");
    if (step.what == kind::patch) break;
    instance.body.erase("addresses");
    node = reply.object.pointer();
  }
  const auto period = api::is_node_ready(*node) ? config.node_period : config.lost_node_period;
  done(t, std::chrono::duration_cast<api::duration>(period));
}

task<> controller_state::sync_routes(work_item t) {
  const auto present = co_await call_provider(rules::operation::list_routes);
  if (!present.ok()) co_return retry(t, present.error);
  auto steps = rules::plan_routes(nodes, *api::array_at(present.body, {"items"}), config.cluster_cidr);
  std::erase_if(steps, [this](auto& step) {
    return step.operation.empty() && !rules::network_patch(*nodes.find({"", step.node}), true, env->now());
  });
  std::string failure; // A route that fails must not delay the others.
  for (const auto& step : steps) {
    if (self->clock().now() < paused_until) co_return retry(t, failure);
    rules::answer result;
    if (!step.operation.empty()) result = co_await call_provider(step.operation, step.request);
    if (!result.ok()) failure = result.error;
    const auto node = nodes.find({"", step.node});
    if (!node) continue;
    if (!result.ok())
      record(*node, true, "FailedToCreateRoute",
             fmt::format("Could not create route {} for node {}: {}", api::string_at(step.request, {"destination"}),
                         step.node, result.error));
    const auto patch = rules::network_patch(*node, result.ok(), env->now());
    if (!patch) continue;
    const auto write = apiserver::strategic_patch(who, nodes_path, node->key(), *patch, "status");
    const auto reply = co_await call_api(write);
    if (!reply.ok()) failure = reply.message();
  }
  failure.empty() ? done(t, facts.value().resync) : retry(t, failure);
}

} // namespace troupe::actors::cloud
