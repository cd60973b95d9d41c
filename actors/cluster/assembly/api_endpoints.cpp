#include "actors/cluster/assembly/api_endpoints.hpp"
#include "actors/cluster/assembly/default_object_problem.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/election/election.hpp"
#include "policies/cluster/api_servers.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace json = api::json;

const apiserver::resource_path service_type{"", "v1", "services"}, endpoint_type{"", "v1", "endpoints"},
  slice_type{"discovery.k8s.io", "v1", "endpointslices"};

constexpr const char* api_endpoints_subject = "endpoints/default/kubernetes";
constexpr const char* api_service_subject = "services/default/kubernetes";

apiserver::user api_user() { return apiserver::component("system:kube-controller-manager"); }

apiserver::client endpoints_client(const api_endpoints_state& s) {
  return {s.self->core(), s.api, s.config.call_timeout, api_user()};
}

/// Whether two documents say the same of these members.
bool same(const json::object& a, const json::object& b, std::initializer_list<std::string_view> members) {
  for (auto m : members) {
    auto *x = api::find(a, {m}), *y = api::find(b, {m});
    if (!api::semantically_equal(x ? *x : json::value{}, y ? *y : json::value{})) return false;
  }
  return true;
}

} // namespace

void api_endpoints_state::watch_node(std::uint64_t id) {
  dependencies(self, directory).watch(roles::presence(id), [this, id](const caf::actor& presence) {
    if (presence) {
      missing.erase(id);
      return reconcile();
    }
    missing.insert_or_assign(id, self->clock().now() + config.missing_limit);
    later(config.missing_limit);
  });
}

void api_endpoints_state::members_changed(const std::vector<policies::cluster::node_record>& all) {
  nodes.clear();
  for (auto& n : all) {
    if (!n.has(policies::cluster::component::apiserver) || n.api_port == 0) continue;
    nodes.emplace(n.id, n);
    if (n.id == config.node_id || !watched.insert(n.id).second) continue;
    missing.emplace(n.id, self->clock().now() + config.unseen_limit);
    watch_node(n.id);
    later(config.unseen_limit);
  }
  reconcile();
}

/// One timer: the one that is due first.
void api_endpoints_state::later(caf::timespan after) {
  auto due = self->clock().now() + after;
  if (timer.is_pending() && timer_due <= due) return;
  timer_due = due;
  timer.restart(after + std::chrono::milliseconds(1));
}

void api_endpoints_state::on_timer() {
  reconcile();
  arm_missing();
}

/// The time of the next node that may have to be left out.
void api_endpoints_state::arm_missing() {
  auto now = self->clock().now();
  for (auto& [id, until] : missing)
    if (until > now) later(until - now);
}

void api_endpoints_state::reconcile() {
  if (!api || nodes.empty()) return;
  if (busy) {
    again = true;
    return;
  }
  busy = true;
  again = false;
  start_task(run());
}

task<> api_endpoints_state::run() {
  bool synced = false;
  try {
    synced = co_await sync();
  } catch (const request_error& error) {
    default_object_failed(*self, api_endpoints_subject, error.what());
  }
  if (synced) default_object_written(*self, api_endpoints_subject);
  busy = false;
  failures = synced ? 0 : failures + 1;
  retry_delay = synced ? caf::timespan{0}
                       : policies::queueing::backoff_delay(config.retry_delay, config.retry_delay_max, failures - 1);
  if (!synced) later(retry_delay);
  else if (again) reconcile();
  arm_missing();
}

task<bool> api_endpoints_state::sync() {
  const auto endpoints = co_await endpoints_client(*this).resource(endpoint_type).get("default", "kubernetes");
  if (!api) co_return false;
  const auto slices = co_await endpoints_client(*this).resource(slice_type).list("default");
  if ((!endpoints->ok() && endpoints->code != 404) || !slices->ok()) {
    default_object_failed(*self, api_endpoints_subject, (slices->ok() ? endpoints : slices)->message());
    co_return false;
  }
  plan(*endpoints, *slices);
  while (api && !calls.empty()) {
    const auto call = calls.front();
    calls.pop_front();
    const auto response = co_await endpoints_client(*this).execute(call);
    if (response->ok()) continue;
    spdlog::warn("api_endpoints: refused code={} message=\"{}\"", response->code, response->message());
    default_object_failed(*self, api_endpoints_subject, response->message());
    co_return false;
  }
  co_return calls.empty();
}

void api_endpoints_state::plan(const apiserver::reply& endpoints, const apiserver::reply& slices) {
  auto now = self->clock().now();
  std::vector<policies::cluster::api_server> servers;
  auto best = host_rank::unavailable;
  for (const auto& each : nodes)
    if (!missing.contains(each.first)) best = std::min(best, config.fitness->rank_of(each.first));
  for (auto& [id, n] : nodes) {
    if (config.fitness->rank_of(id) > best) continue;
    auto gone = missing.find(id);
    if (gone == missing.end() || now < gone->second) servers.push_back({n.address, n.api_port});
  }
  auto who = api_user();
  calls.clear();
  auto wanted = policies::cluster::api_endpoints(servers);
  if (!endpoints.ok() || !same(endpoints.object->body(), wanted, {"subsets"}))
    calls.push_back(apiserver::update(who, endpoint_type, std::move(wanted)));
  std::map<std::string, object_handle> present;
  for (auto& s : slices.items)
    if (policies::cluster::is_api_endpoint_slice(s->name())) present.emplace(s->name(), s);
  for (auto& slice : policies::cluster::api_endpoint_slices(servers)) {
    auto found = present.extract(std::string(api::string_at(slice, {"metadata", "name"})));
    if (!found) calls.push_back(apiserver::create(who, slice_type, std::move(slice)));
    else if (!same(found.mapped()->body(), slice, {"endpoints", "ports"}))
      calls.push_back(apiserver::update(who, slice_type, std::move(slice)));
  }
  for (auto& [stale, slice] : present) calls.push_back(apiserver::remove(who, slice_type, slice->key()));
}

void api_endpoints_state::services_changed(const informer::update& u) {
  const api::object_key ours{"default", "kubernetes"};
  if (u.replace) service_there = false;
  for (auto& c : u.changes)
    if ((c.after ? c.after : c.before)->key() == ours) service_there = bool(c.after);
  if (service_there || restoring) return;
  restoring = true;
  self->after("restore_service", config.restore_delay, [this] { start_task(restore_service()); });
}

task<> api_endpoints_state::restore_service() {
  restoring = !service_there;
  if (service_there) co_return default_object_written(*self, api_service_subject);
  if (api) {
    spdlog::info("api_endpoints: service_restored");
    const auto created = co_await endpoints_client(*this).resource(service_type).create(config.service).or_error();
    if (const auto checked = apiserver::check_response(created); !checked)
      default_object_failed(*self, api_service_subject, checked.error().message());
  }
  self->after("restore_service", config.restore_delay, [this] { start_task(restore_service()); });
}

namespace {

api::json::object describe(const api_endpoints_state& s) {
  auto now = s.self->clock().now();
  return {{"apiServer", bool(s.api)},
          {"busy", s.busy},
          {"writesWaiting", s.calls.size()},
          {"retryMs", std::chrono::duration_cast<std::chrono::milliseconds>(s.retry_delay).count()},
          {"serviceThere", s.service_there},
          {"nodes", listed(s.nodes, [&](auto& each) {
             auto gone = s.missing.find(each.first);
             return api::json::object{{"id", each.first}, {"address", each.second.address},
                                      {"missing", gone != s.missing.end()},
                                      {"leftOut", gone != s.missing.end() && gone->second <= now}};
           })}};
}

} // namespace

api_endpoints_actor::behavior_type api_endpoints(api_endpoints_state::self_pointer self,
                                                 directory::directory_actor directory, api_endpoints_config config) {
  self->state.directory = directory;
  self->state.config = std::move(config);
  self->state.fitness_subscription = self->state.config.fitness->subscribe(self->core().subscriber());
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, self->state.api, [self] { self->state.reconcile(); });
  needs.subscribe(roles::membership);
  if (!self->state.config.service.empty()) needs.follow("services");
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](changed_atom, const shared<informer::update>& u) { self->state.services_changed(*u); },
      [=](fitness_changed_atom) { self->state.reconcile(); },
      [=](nodes_atom, const shared<node_list>& nodes) { self->state.members_changed(*nodes); },
  };
}

} // namespace troupe::actors::cluster
