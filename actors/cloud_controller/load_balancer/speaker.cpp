#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/host_reporter.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include "policies/framework/health/problems/announcement_failed.hpp"
#include "policies/framework/health/problems/virtual_ip_probe_failed.hpp"
#include "policies/framework/health/problems/virtual_ip_unavailable.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::load_balancer {

namespace policy = policies::load_balancer;
using policies::services::any_ip;

presence_maker real_presence(const std::string& node_ip) {
  return [own = policies::services::parse_any_ip(node_ip).value_or(any_ip{})](net::lan::presence::listener heard) {
    return net::lan::open_presence(own, std::move(heard));
  };
}

void publish(net::lan::presence& network, std::uint64_t node, const policy::election_step& step) {
  net::lan::advertisement message{node, {}};
  for (auto& address : step.held)
    message.claims.push_back({address, false});
  for (auto& address : step.released)
    message.claims.push_back({address, true});
  if (!message.claims.empty()) network.advertise(std::move(message));
  if (!step.announced.empty()) network.announce(step.announced);
}

speaker_state::~speaker_state() {
  if (!network) return;
  election.stand({}, {});
  carry_out(election.turn({}), false);
}

bool speaker_state::concerns(const informer::update& u, const informer::change& c) const {
  if (services.empty()) return false;
  if (u.type.resource == "nodes")
    return !c.before || !c.after ||
           policies::cloud::balancer_node(*c.before) != policies::cloud::balancer_node(*c.after);
  auto& slice = c.after ? *c.after : *c.before;
  auto service = services.find(policies::services::service_of_slice(slice));
  return service && policies::services::keeps_client_addresses(*service);
}

void speaker_state::changed(const informer::update& u) {
  bool news = u.replace && follows_all;
  if (u.type.resource == "services") {
    if (u.replace) services.clear();
    for (auto& c : u.changes) {
      const auto key = (c.after ? c.after : c.before)->key();
      const bool announced = c.after && policies::services::is_announced(*c.after);
      if (!announced && !services.find(key)) continue;
      announced ? services.put(c.after) : services.erase(key);
      news = true;
    }
  } else {
    const bool of_nodes = u.type.resource == "nodes";
    informer::apply(of_nodes ? nodes : slices, u);
    (of_nodes ? knows_nodes : knows_slices) = true;
    news = news || std::ranges::any_of(u.changes, [&](auto& c) { return concerns(u, c); });
  }
  if (!news) return;
  if (!std::exchange(follows_all, true))
    for (auto* type : {"nodes", "endpointslices.discovery.k8s.io"})
      dependencies(self, directory).follow(type);
  if (knows_nodes && knows_slices) look_timer.start(config.settle);
}

void speaker_state::look() {
  wanted = policy::announcements_of({services, slices, nodes, config.cluster_id, config.node_name});
  if (!network && wanted.empty()) return health::reporter(*self).clear(health::announcement_failed);
  if (!network) {
    auto opened = config.open([weak = weak_handle<speaker_actor>(self)](net::lan::advertisement said) {
      weak.notify(advertised_atom::value, std::move(said));
    });
    if (!opened) {
      health::reporter(*self).raise(health::announcement_failed, "",
                                    "cannot announce load balancer addresses: " + opened.error().message());
      return look_timer.start(config.retry);
    }
    network = std::move(*opened);
    health::reporter(*self).clear(health::announcement_failed);
  }
  std::map<any_ip, policy::candidacy> standings;
  for (auto& [address, what] : wanted)
    standings.emplace(address, what.own);
  election.stand(standings, self->clock().now());
  turn(true);
  if (wanted.empty()) network.reset();
}

void speaker_state::heard(const net::lan::advertisement& said) {
  const auto now = self->clock().now();
  for (auto& claim : said.claims)
    election.heard(said.node, claim.address, claim.released, now);
  turn();
}

void speaker_state::turn(bool rules_changed) {
  if (!network) return;
  const auto now = self->clock().now();
  carry_out(election.turn(now), rules_changed);
  const auto due = election.next();
  if (!due || (armed && *armed <= *due)) return;
  armed = due;
  self->after("elect", std::max<caf::timespan>(*due - now, std::chrono::milliseconds(1)), [this] {
    // A timer that a sooner one has overtaken must not start a second chain.
    if (armed && *armed <= self->clock().now()) armed.reset();
    turn();
  });
}

void speaker_state::carry_out(const policy::election_step& step, bool rules_changed) {
  if (rules_changed || !step.taken.empty() || !step.dropped.empty()) {
    std::vector<any_ip> held;
    std::vector<net::lan::relay_rule> rules;
    for (auto& [address, what] : wanted) {
      if (!election.holds(address)) continue;
      held.push_back(address);
      for (auto& port : what.relayed) {
        auto& rule = rules.emplace_back(net::lan::relay_rule{address, port.udp, port.port, port.target, {}});
        if (!port.sources) continue;
        rule.sources.emplace();
        for (auto& span : *port.sources)
          if (!policies::services::is_ipv4(span.first)) rule.sources->emplace_back(span.first, span.last);
      }
    }
    network->hold(std::move(held), std::move(rules));
  }
  publish(*network, policy::speaker_id(config.cluster_id, config.node_name), step);
  for (auto& address : step.dropped)
    spdlog::info("speaker: dropped address={}", policies::services::to_text(address));
  for (auto& address : step.taken) {
    const auto text = policies::services::to_text(address);
    spdlog::info("speaker: taken address={}", text);
    for (auto& service : wanted.at(address).services)
      events::record(recorder, apiserver::node(config.node_name), "speaker", config.node_name, *service, false,
                     "Announcing", fmt::format("Node {} is announcing {}", config.node_name, text));
  }
}

namespace {

api::json::object describe(const speaker_state& s) {
  return {{"onNetwork", bool(s.network)},
          {"addresses", listed(s.wanted, [&](auto& each) {
             auto& [address, what] = each;
             return api::json::object{{"address", policies::services::to_text(address)},
                                      {"held", s.election.holds(address)},
                                      {"rank", what.own.rank ? api::json::value(*what.own.rank) : api::json::value()}};
           })}};
}

} // namespace

speaker_actor::behavior_type speaker(speaker_state::self_pointer self, directory::directory_actor directory,
                                     speaker_config config) {
  auto& s = self->state;
  s.election = policy::address_election(policy::speaker_id(config.cluster_id, config.node_name));
  s.config = std::move(config);
  s.directory = std::move(directory);
  const dependencies needs(self, s.directory);
  needs.follow("services");
  needs.bind(roles::event_recorder, s.recorder);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [self](advertised_atom, const net::lan::advertisement& said) { self->state.heard(said); },
  };
}

namespace {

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
