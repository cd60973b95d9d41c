#include "actors/cluster/join/expiry_monitor.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/events/host_reporter.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/cluster/certificate_expiry.hpp"
#include "policies/framework/health/problems/certificate_expiring.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

constexpr metrics::family expiration_metric{"troupe_certificate_expiration_timestamp_seconds", "gauge",
                                            "When each of this host's certificates expires."};
/// It also gives a node that was turned off for months the time to renew its certificates before the first check.
constexpr std::chrono::minutes expiry_check_interval{10};

struct expiry_monitor_state {
  static inline const char* name = "expiry_monitor";

  void update(const std::string& certificate, const std::string& pem) {
    const auto facts = net::certificates::inspect(pem);
    if (!facts)
      return spdlog::error("certificates: unreadable name={} error=\"{}\"", certificate, facts.error().message());
    const auto expiration = std::chrono::floor<std::chrono::seconds>(facts->not_after);
    expirations[certificate] = expiration;
    auto& gauge = gauges[certificate];
    gauge = metrics::instruments::instance().count(expiration_metric, {{"certificate", certificate}});
    *gauge = expiration.time_since_epoch().count();
  }

  events::host_reporter reporter;
  policies::cluster::certificate_expirations expirations;
  std::map<std::string, std::shared_ptr<metrics::cell>> gauges;
};

void check_expiry(stateful<expiry_monitor_state, expiry_monitor_actor::base>* self, const environment_ptr& env) {
  auto& s = self->state;
  const auto problem = policies::cluster::expiry_problem(s.expirations, env->now());
  s.reporter.report(problem);
  if (problem.reason.empty())
    health::reporter(*self).clear(health::certificate_expiring);
  else
    health::reporter(*self).raise(health::certificate_expiring, {}, problem.message);
  self->after("check", expiry_check_interval, [self, env] { check_expiry(self, env); });
}

expiry_monitor_actor::behavior_type expiry_monitor(stateful<expiry_monitor_state, expiry_monitor_actor::base>* self,
                                                   const environment_ptr& env,
                                                   const directory::directory_actor& directory,
                                                   const std::string& node) {
  auto& s = self->state;
  s.reporter.start(dependencies(self, directory), env, {node, "certificates", health::certificate_expiring.reason});
  tell_state(self, [&s] {
    api::json::object out;
    for (const auto& [certificate, expiration] : s.expirations)
      out[certificate] = api::format_time(expiration);
    return out;
  });
  self->after("check", expiry_check_interval, [self, env] { check_expiry(self, env); });
  return {
      [&s](changed_atom, const std::string& certificate, const std::string& pem) { s.update(certificate, pem); },
      [self, env](tick_atom) { check_expiry(self, env); },
  };
}

} // namespace

caf::actor spawn_expiry_monitor(caf::actor_system& system, const environment_ptr& env,
                                const directory::directory_actor& directory, const std::string& node) {
  return any_actor(system.spawn(expiry_monitor, env, directory, node)).handle();
}

} // namespace troupe::actors::join
