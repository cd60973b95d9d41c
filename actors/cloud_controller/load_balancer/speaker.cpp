#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include "policies/framework/health/problems/announcement_failed.hpp"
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

} // namespace troupe::actors::load_balancer
