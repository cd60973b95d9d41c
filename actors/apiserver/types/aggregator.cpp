#include "actors/apiserver/types/aggregator.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/framework/health/problems/api_service_discovery_invalid.hpp"
#include "policies/framework/health/problems/api_service_status_not_written.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <fmt/format.h>
#include <utility>

namespace troupe::actors::types {

namespace {

using namespace std::chrono_literals;
namespace controllers = policies::controllers;

const apiserver::resource_path api_services{"apiregistration.k8s.io", "v1", "apiservices"};
constexpr caf::timespan check_period = 15s, first_retry = 250ms, longest_retry = 4s;

std::string subject_of(std::string_view service) {
  return fmt::format("apiservices.apiregistration.k8s.io/{}", service);
}

bool is_local(const api::object& service) { return !service.spec().contains("service"); }

void record_availability(aggregator_state::entry& e, const controllers::condition_change& available) {
  auto& all = metrics::instruments::instance();
  const std::string name(e.known.service->name()), reason(available.reason);
  if (!e.unavailable)
    e.unavailable = all.count({"aggregator_unavailable_apiservice", "gauge", "[ALPHA] 1 if the APIService is down."},
                              {{"name", name}});
  const bool down = available.status != "True";
  if (e.unavailable->exchange(down ? 1 : 0) != 0 || !down) return;
  e.outages[reason] = all.count(
      {"aggregator_unavailable_apiservice_total", "counter", "[ALPHA] Number of times that the APIService went down."},
      {{"name", name}, {"reason", reason}});
  e.outages[reason]->fetch_add(1, std::memory_order_relaxed);
}

} // namespace

void aggregator_state::changed(const informer::update& u) {
  const health::reporter problems(*self);
  if (u.replace) {
    all.clear();
    problems.clear_all(health::api_service_discovery_invalid);
    problems.clear_all(health::api_service_status_not_written);
  }
  bool affects_routing = u.replace;
  for (auto& c : u.changes) {
    if ((c.before && !is_local(*c.before)) || (c.after && !is_local(*c.after))) affects_routing = true;
    if (c.before && (!c.after || !text::equal_json(c.before->spec(), c.after->spec())))
      for (const auto& kind : {health::api_service_discovery_invalid, health::api_service_status_not_written})
        problems.clear(kind, subject_of(c.before->name()));
    if (!c.after) {
      all.erase(std::string(c.before->name()));
      continue;
    }
    const std::string service(c.after->name());
    auto before = std::exchange(all[service].known.service, c.after);
    if (!before || !text::equal_json(before->spec(), c.after->spec())) start_task(check(service));
  }
  if (affects_routing) publish();
}

void aggregator_state::publish() {
  remote_set now;
  for (auto& [service, e] : all)
    if (!is_local(*e.known.service)) now.groups.push_back(e.known);
  self->send(types, api_groups_atom::value, std::move(now));
}

void aggregator_state::check_again(const std::string& service, caf::timespan delay) {
  const auto round = all.at(service).round = ++rounds;
  self->after("check_service", delay, [this, service, round] {
    const auto found = all.find(service);
    if (found != all.end() && found->second.round == round) start_task(check(service));
  });
}

task<> aggregator_state::check(std::string service) {
  auto& e = all.at(service);
  if (!api || !outside) co_return check_again(service, first_retry);
  const auto round = e.round = ++rounds;
  if (is_local(*e.known.service))
    co_return write_status(*e.known.service, {"Available", "True", "Local", "Local APIServices are always available"});
  outbound::call asked{policies::routing::destination_of(*e.known.service),
                       {.target = fmt::format("/apis/{}/{}", e.known.group(), e.known.version()),
                        .fields = {{"Accept", "application/json"},
                                   {"X-Remote-User", "system:kube-aggregator"},
                                   {"X-Remote-Group", "system:masters"}},
                        .timeout = 5s}};
  const auto response = co_await outbound::client(self->core(), outside).send(std::move(asked));
  if (auto found = all.find(service); found != all.end() && found->second.round == round) checked(service, response);
}

void aggregator_state::checked(const std::string& service, const outbound::answer& got) {
  auto& e = all.at(service);
  const auto body = got.success();
  std::shared_ptr<const api::json::object> resources;
  if (body) {
    auto listed = policies::schema::parse_document(policies::schema::body_format::json, *body);
    if (listed && listed->is_object())
      health::reporter(*self).clear(health::api_service_discovery_invalid, subject_of(service));
    else
      health::reporter(*self).raise(health::api_service_discovery_invalid, subject_of(service),
                                    "its discovery document is not a JSON object, so its resources are unknown");
    resources = std::make_shared<const api::json::object>(listed && listed->is_object() ? listed->get_object()
                                                                                        : api::json::object());
    write_status(*e.known.service, {"Available", "True", "Passed", "all checks passed"});
  } else {
    const bool asked = got.reason.empty();
    write_status(*e.known.service, {"Available", "False", asked ? "FailedDiscoveryCheck" : got.reason,
                                    (asked ? "failing or missing response: " : "") + body.error().message()});
  }
  e.failures = body ? 0 : e.failures + 1;
  check_again(service, body ? check_period : policies::queueing::backoff_delay(first_retry, longest_retry, e.failures));
  if (resources && e.known.resources ? text::equal_json(*resources, *e.known.resources)
                                     : resources == e.known.resources)
    return;
  e.known.resources = std::move(resources);
  publish();
}

void aggregator_state::write_status(const api::object& service, const controllers::condition_change& available) {
  record_availability(all.at(std::string(service.name())), available);
  auto body = controllers::editable(service);
  if (!api || !controllers::set_condition(api::ensure_object(body, {"status"}), available, env->now()))
    return health::reporter(*self).clear(health::api_service_status_not_written, subject_of(service.name()));
  start_task(send_status(std::string(service.name()),
                         apiserver::update(apiserver::admin(), api_services, std::move(body), "status")));
}

/// The next check repeats a write that fails.
task<> aggregator_state::send_status(std::string service, shared<apiserver::call> update) {
  std::string failure;
  try {
    const auto reply = co_await apiserver::client(self->core(), api, check_period).execute(update);
    if (reply->ok())
      co_return health::reporter(*self).clear(health::api_service_status_not_written, subject_of(service));
    failure = fmt::format("the API server responded with {}", reply->code);
  } catch (const request_error& error) {
    failure = text_of(error.cause());
  }
  const auto found = all.find(service);
  if (found == all.end()) co_return;
  health::reporter(*self).raise(health::api_service_status_not_written, subject_of(service),
                                "its status cannot be updated: " + failure);
  if (is_local(*found->second.known.service)) check_again(service, check_period); // It has no periodic check.
}

aggregator_actor::behavior_type aggregator(aggregator_state::self_pointer self, environment_ptr env,
                                           directory::directory_actor directory, types_actor types) {
  self->state.env = std::move(env);
  self->state.types = std::move(types);
  const dependencies needs(self, std::move(directory));
  needs.bind(roles::api_server, self->state.api);
  needs.bind(roles::outbound_calls, self->state.outside);
  needs.follow("apiservices.apiregistration.k8s.io");
  tell_state(self, [self] {
    return api::json::object{{"services", listed(self->state.all, [](auto& each) {
                                return api::json::object{{"name", each.first}, {"failures", each.second.failures}};
                              })}};
  });
  return {
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

} // namespace troupe::actors::types
