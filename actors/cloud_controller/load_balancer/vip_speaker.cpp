#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/host_reporter.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/announcement_failed.hpp"
#include "policies/framework/health/problems/virtual_ip_probe_failed.hpp"
#include "policies/framework/health/problems/virtual_ip_unavailable.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::load_balancer {

namespace {

namespace policy = policies::load_balancer;

using vip_speaker_actor = caf::typed_actor<
    /// The members of the cluster have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// Another node has advertised the addresses that it holds or releases.
    caf::reacts_to<advertised_atom, net::lan::advertisement>>;

struct vip_state {
  static inline const char* name = "vip_speaker";
  using self_pointer = stateful<vip_state, vip_speaker_actor::base>*;
  explicit vip_state(self_pointer s) : self(s) {}
  ~vip_state() {
    if (!network) return;
    election.stand({}, {});
    carry_out(election.turn({}));
  }

  [[nodiscard]] bool healthy() const { return healthy_until > self->clock().now() && !fitness->steps_aside(); }
  void open_network();
  void probe();
  void turn();
  void carry_out(const policy::election_step& step) const;

  self_pointer self;
  vip_config config;
  std::shared_ptr<host_fitness> fitness;
  events::host_reporter reporter;
  apiserver::apiserver_actor api;
  node_list members;
  policy::instant healthy_until;
  policy::address_election election;
  std::unique_ptr<net::lan::presence> network;
  actor_timer election_timer{self->core(), "elect", [this] { turn(); }};
};

void vip_state::open_network() {
  auto opened = config.open([weak = weak_handle<vip_speaker_actor>(self)](net::lan::advertisement message) {
    weak.notify(advertised_atom::value, std::move(message));
  });
  health::reporter(*self).set(health::virtual_ip_unavailable, config.node_name, opened ? "" : opened.error().message());
  if (!opened) return reporter.report({health::announcement_failed.reason, opened.error().message()});
  network = std::move(*opened);
  reporter.report({});
}

/// A read without a resource version succeeds only if this API server reaches a quorum of the store.
void vip_state::probe() {
  self->after("probe", policy::vip_probe_interval, [this] { probe(); });
  if (!network) open_network();
  turn();
  if (!api) return health::reporter(*self).set(health::virtual_ip_probe_failed, config.node_name, "");
  const auto call = apiserver::get(apiserver::admin(), {"", "v1", "namespaces"}, {"", "kube-system"});
  const auto until = self->clock().now() + policy::vip_health_timeout;
  apiserver::client(self->core(), api, policy::vip_health_timeout)
      .execute(call)
      .then(
          [this, until](const shared<apiserver::reply>& reply) {
            health::reporter(*self).set(health::virtual_ip_probe_failed, config.node_name,
                                        reply->ok() ? "" : reply->message());
            if (reply->ok()) healthy_until = std::max(healthy_until, until);
            turn();
          },
          [this](caf::error& error) {
            health::reporter(*self).set(health::virtual_ip_probe_failed, config.node_name, text_of(error));
            turn();
          });
}

void vip_state::turn() {
  if (!network) return;
  const auto now = self->clock().now();
  const auto own = healthy() ? policy::vip_candidacy(members, config.cluster_id, config.node_name, config.address)
                             : policy::candidacy{};
  election.stand({{config.address, own}}, now);
  carry_out(election.turn(now));
  if (const auto due = election.next())
    election_timer.restart(std::max<caf::timespan>(*due - now, std::chrono::milliseconds(1)));
}

void vip_state::carry_out(const policy::election_step& step) const {
  if (!step.taken.empty() || !step.dropped.empty()) {
    network->hold(step.taken, {});
    spdlog::info("vip_speaker: {} address={}", step.taken.empty() ? "released" : "taken",
                 policies::services::to_text(config.address));
  }
  publish(*network, policy::speaker_id(config.cluster_id, config.node_name), step);
}

vip_speaker_actor::behavior_type vip_speaker(vip_state::self_pointer self, const environment_ptr& env,
                                             const directory::directory_actor& directory, vip_config config) {
  auto& s = self->state;
  s.election = policy::address_election(policy::speaker_id(config.cluster_id, config.node_name));
  s.config = std::move(config);
  s.fitness = env->fitness();
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, s.api);
  needs.subscribe(roles::membership);
  s.reporter.start(needs, env, {s.config.node_name, "vip_speaker", health::virtual_ip_unavailable.reason});
  tell_state(self, [&s] {
    return api::json::object{{"address", policies::services::to_text(s.config.address)},
                             {"healthy", s.healthy()},
                             {"held", s.election.holds(s.config.address)}};
  });
  self->defer("probe", [&s] { s.probe(); });
  return {
      [&s](nodes_atom, const shared<node_list>& members) { s.members = *members; },
      [&s](advertised_atom, const net::lan::advertisement& message) {
        for (const auto& claim : message.claims)
          s.election.heard(message.node, claim.address, claim.released, s.self->clock().now());
        s.turn();
      },
  };
}

} // namespace

caf::actor spawn_vip_speaker(caf::actor_system& system, const environment_ptr& env,
                             const directory::directory_actor& directory, vip_config config) {
  return any_actor(system.spawn(vip_speaker, env, directory, std::move(config))).handle();
}

} // namespace troupe::actors::load_balancer
