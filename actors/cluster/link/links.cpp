#include "actors/cluster/link/links.hpp"
#include "actors/cluster/link/gateway.hpp"
#include "actors/cluster/link/history_follower.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/cluster/link/mailbox_meter.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/cluster/member_health.hpp"
#include "policies/cluster/notice_roles.hpp"
#include "policies/cluster/reach.hpp"
#include "policies/framework/health/problems/component_unavailable.hpp"
#include "policies/framework/health/problems/link_overflow.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include "policies/framework/health/problems/server_data_outdated.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

// The worker, or else the node with the higher ID, dials first. The other side dials after a second, and up to 3 s
// later if its last handshake failed on a slow link.
//
// An isolated worker also accepts a server that it does not know, unless its roster shows that the node was removed or
// may have been demoted. history_follower.hpp explains how a worker recognizes an old copy of a server.

namespace troupe::actors::link {

namespace {

using policies::cluster::node_identity;

/// A linked peer also connects when both sides dial at once, or when this node has another member's former address.
/// Unlike a copy of the peer, it does not keep trying.
constexpr std::uint64_t harmless_duplicates = 3;
constexpr std::size_t peer_endpoints_max = 16;

} // namespace

links_state::peer_link* links_state::link_to(std::uint64_t node) {
  for (auto& [number, l] : links)
    if (l.peer.id == node) return &l;
  return nullptr;
}

void links_state::drop_removed() {
  std::vector<std::uint64_t> strangers;
  for (auto& [number, l] : links)
    if (is_removed(l.peer.id)) strangers.push_back(number);
  std::erase_if(connection_rates, [this](const auto& each) { return is_removed(each.first); });
  for (auto number : strangers)
    drop(number, "the node was removed");
}

std::string_view links_state::rejection_of(const node_identity& peer, std::uint64_t dialed) const {
  const auto* record = record_of(peer.id);
  if (peer.id == config.self.id) return "the peer has the same ID as this node";
  if (record && record->removed) return "the peer was removed from the cluster";
  if (record && record->name != peer.name) return "the peer's ID belongs to another node";
  if (dialed != 0 && peer.id != dialed) return "a different node responded at that address";
  if (policies::cluster::dials(peer, config.self)) return {};
  const bool is_isolated_worker = !config.self.control_plane && linked_nodes().empty();
  if (is_isolated_worker && peer.control_plane && policies::cluster::may_be_new_server(record)) return {};
  // A node that has left the control plane may still have its former certificate.
  if (!peer.control_plane || !record || !record->control_plane) return "the peer is not a control-plane node";
  return {};
}

void links_state::opened(const net::link::channel_ptr& c, std::uint64_t dialed) {
  auto& subject = c->peer();
  auto peer = policies::cluster::identity_of({subject.common_name, subject.organizations, subject.dns_names});
  auto* existing = peer ? link_to(peer->id) : nullptr;
  if (dialed != 0) dials[dialed].under_way = false;
  if (dialed != 0 && existing && existing->endpoints.size() < peer_endpoints_max)
    existing->endpoints.insert(c->address());
  std::string_view wrong = "the peer's certificate is not a node certificate";
  if (peer) wrong = rejection_of(*peer, dialed);
  if (!wrong.empty()) {
    c->close();
    if (dialed != 0) return dial_failed(std::string(wrong), dialed);
    // Other workers keep dialing a worker that has the former address of a stopped control-plane node.
    if (!peer || peer->control_plane || config.self.control_plane)
      spdlog::warn("link: refused peer={} address={} why=\"{}\"", subject.common_name, c->address(), wrong);
    return;
  }
  if (dialed == 0 && !admits_connection(peer.value())) return c->close();
  // If the two sides keep different connections, neither comes up, and the side that dials first retries sooner.
  if (!existing)
    add_link(c, peer.value(), dialed != 0);
  else if (dialed != 0 || ++existing->duplicates <= harmless_duplicates)
    c->close();
  else
    start_task(resolve_duplicate(c, peer.value()));
}

/// Each new link gets a new node API and new allowances, so a worker could otherwise evade its limits by reconnecting.
bool links_state::admits_connection(const node_identity& peer) {
  constexpr double per_second = 2, burst = 30;
  if (peer.control_plane) return true;
  if (connection_rates.try_emplace(peer.id, per_second, burst).first->second.try_take(self->clock().now())) return true;
  health::reporter(*self).record(health::link_overflow, "links/" + config.self.name + "," + peer.name,
                                 "a connection was closed, because the worker reconnects too often");
  return false;
}

/// Repeated connections come from a copy of the node, or from a node whose first link is dead but still open.
task<> links_state::resolve_duplicate(net::link::channel_ptr c, node_identity peer) {
  const std::string any_process;
  const auto newest = last;
  const bool is_clone = co_await has_other_process(self->core(), directory, peer.id, any_process);
  const auto* current = link_to(peer.id);
  if (current && current->number > newest) co_return c->close();
  if (is_clone) health::reporter(*self).record(policies::cluster::clone_incident(peer.name, c->address()));
  if (is_clone || is_removed(peer.id))
    c->close();
  else
    add_link(c, peer, false);
}

void links_state::add_link(const net::link::channel_ptr& c, const node_identity& peer, bool dialed) {
  if (auto* old = link_to(peer.id)) drop(old->number, "a new link replaced it");
  auto number = ++last;
  auto& l = links[number];
  l.number = number;
  l.peer = peer;
  l.connection = c;
  l.dialed = dialed;
  l.opened_at = self->clock().now();
  if (dialed) l.endpoints.insert(c->address());
  l.ids = std::make_shared<reachable>();
  l.gateway = any_actor(self->spawn(gateway, number, config.self, peer, links_actor(self), notices, config.own_format,
                                    directory))
                  .handle();
  l.ids->allow(l.gateway.id());
  if (has_channel(peer)) c->hear(config.channels->hearer());
  const weak_handle<links_actor> me(self);
  auto metered = with_back_pressure(judge_for(peer, claims, l.ids), *c, self->system(), l.gateway.id(),
                                    {self->id(), notices.id(), directory.id()});
  auto fd = c->attach(std::move(metered), [me, number] { me.notify(close_atom::value, number); });
  if (!fd) return drop(number, fd.error().message());
  auto scribe = self->system().middleman().backend().new_scribe(*fd);
  // The roles in CAF's handshake do not depend on which side dialed, so a worker is always the client.
  if (policies::cluster::dials(config.self, peer))
    connect(l, std::move(scribe));
  else
    publish(l, std::move(scribe));
}

void links_state::publish(peer_link& l, caf::io::scribe_ptr scribe) {
  auto key = static_cast<std::uint16_t>(l.number % 65535 + 1);
  actors::notify(basp, caf::publish_atom::value, std::move(scribe), key,
                 caf::actor_cast<caf::strong_actor_ptr>(l.gateway), std::set<std::string>{});
}

void links_state::connect(peer_link& l, caf::io::scribe_ptr scribe) {
  self->request(basp, caf::timespan{handshake_limit}, caf::connect_atom::value, std::move(scribe), std::uint16_t{1})
      .then(
          [this, number = l.number](const caf::node_id&, const caf::strong_actor_ptr& other,
                                    const std::set<std::string>&) {
            auto found = links.find(number);
            if (found == links.end()) return;
            if (!other) return drop(number, "the peer has no gateway");
            auto theirs = caf::actor_cast<caf::actor>(other);
            if (needs_verification(found->second))
              start_task(verify_server(number, theirs));
            else if (history && history->needs_resume())
              start_task(resume_history(number, theirs));
            else
              greet(number, theirs);
          },
          [this, number = l.number](caf::error& e) {
            auto found = links.find(number);
            if (found == links.end()) return;
            dials[found->second.peer.id].error = text_of(e);
            drop(number, text_of(e));
          });
}

void links_state::greet(std::uint64_t link, const caf::actor& other) {
  const auto own_gateway = links.at(link).gateway;
  caf::send_as(own_gateway, other, hello_atom::value, link_protocol, own_gateway);
  met(link, other);
}

void links_state::met(std::uint64_t link, const caf::actor& other) {
  auto found = links.find(link);
  if (found == links.end() || found->second.other) return;
  auto& l = found->second;
  l.other = other;
  l.connection->settled();
  monitor.add(l.peer, other.node(), l.gateway, l.connection);
  self->monitor(other);
  auto& d = dials[l.peer.id];
  d.under_way = std::exchange(d, dialing{}).under_way;
  spdlog::info("link: up node={} name={} role={} address={}", l.peer.id, l.peer.name,
               l.peer.control_plane ? "control-plane" : "worker", l.connection->address());
  if (has_channel(l.peer)) config.channels->joined(other.node(), l.connection);
  offer_all(l);
  apply_record(l);
  if (nodes) send_nodes(l, policies::cluster::encode(*nodes));
  remember_address(l);
  health::reporter(*self).clear_all(health::server_data_outdated);
  if (history) poll_timer.start(std::chrono::milliseconds(200));
  if (nodes && lineage != 0) set_nodes(*nodes); // Records that the peer has followed the restore.
  if (l.peer.control_plane) tell_linked();
  if (missing.erase({health::node_unreachable.reason, "nodes/" + l.peer.name}) == 0) return;
  // The next check raises the components that are still unavailable.
  health::reporter(*self).clear(health::node_unreachable, "nodes/" + l.peer.name);
  health::reporter(*self).clear_all(health::component_unavailable);
}

std::set<std::uint64_t> links_state::linked_nodes() const {
  std::set<std::uint64_t> out;
  for (const auto& [number, l] : links)
    if (l.other) out.insert(l.peer.id);
  return out;
}

void links_state::tell_linked() const {
  if (!config.linked || !nodes) return;
  const auto rejects = [this](const auto& each) { return each.second.rejected && !is_removed(each.first); };
  config.linked(std::ranges::none_of(dials, rejects) &&
                policies::cluster::links_prove_membership(config.self, *nodes, linked_nodes()));
}

void links_state::schedule_member_check() { member_timer.start(std::chrono::seconds(1)); }

/// Repeats only while something is missing.
void links_state::check_members() {
  constexpr std::chrono::seconds restart_time{10};
  if (!nodes) return;
  const health::reporter problems(*self);
  const auto before = std::exchange(missing, {});
  const bool has_quorum = env->fitness()->rank_of(config.self.id) != host_rank::unavailable;
  for (auto& problem : policies::cluster::missing_members(config.self, *nodes, linked_nodes(), has_quorum)) {
    missing.emplace(std::pair(problem.reason, problem.subject), problem.kind);
    problems.raise(std::move(problem), restart_time);
  }
  for (const auto& [key, kind] : before)
    if (!missing.contains(key)) problems.clear(kind, key.second);
  if (!missing.empty()) schedule_member_check();
}

/// A worker has nothing to say to the store.
bool links_state::has_channel(const policies::cluster::node_identity& peer) const {
  return config.channels && peer.control_plane;
}

void links_state::drop(std::uint64_t link, std::string_view why) {
  auto found = links.find(link);
  if (found == links.end()) return;
  auto l = std::move(found->second);
  links.erase(found);
  spdlog::info("link: down node={} name={} why=\"{}\"", l.peer.id, l.peer.name, why);
  l.connection->close();
  if (l.other) monitor.remove(l.peer.id);
  if (l.other) self->demonitor(l.other.address());
  if (l.other && has_channel(l.peer)) config.channels->left(l.other.node());
  self->send(directory, remove_atom::value, l.peer.id);
  if (l.api) caf::anon_send_exit(l.api, caf::exit_reason::user_shutdown);
  actors::notify(basp, caf::unpublish_atom::value, l.gateway.address(),
                 static_cast<std::uint16_t>(l.number % 65535 + 1));
  self->send_exit(l.gateway, caf::exit_reason::user_shutdown);
  dials[l.peer.id].rejected = !l.other && l.dialed && policies::cluster::dials(config.self, l.peer);
  if (history && l.other && linked_nodes().empty()) history->last_link_closed();
  // If both sides dialed at once, their next attempts must be further apart than the latency, which `age` exceeds.
  const caf::timespan age = self->clock().now() - l.opened_at;
  again(l.peer.id, l.dialed && !l.other ? std::min<caf::timespan>(2 * age, handshake_limit) : caf::timespan::zero());
  schedule_member_check();
  if (l.peer.control_plane) tell_linked();
}

void links_state::closed(std::uint64_t link) { drop(link, "the connection was closed"); }

void links_state::down(const caf::down_msg& message) {
  const auto& source = message.source;
  // Only new links make the peers repeat their notices.
  if (source == notices.address()) return self->quit(message.reason);
  std::erase_if(subscribers, [&](auto& each) { return each.address() == source; });
  for (auto& [number, l] : links)
    if (l.other && l.other.address() == source) return drop(number, "the peer disconnected");
}

std::vector<link_view> links_state::views() const {
  std::vector<link_view> out;
  if (!nodes) return out;
  for (auto& r : *nodes) {
    if (r.id == config.self.id || r.removed) continue;
    link_view v{r.id, r.name, text::join_host_port(r.address, r.link_port), false, {}};
    for (auto& [number, l] : links) {
      if (l.peer.id != r.id || !l.other) continue;
      v.up = true;
      v.remote = l.connection->address();
    }
    if (auto d = dials.find(r.id); d != dials.end()) v.error = d->second.error;
    out.push_back(std::move(v));
  }
  return out;
}

links_state::links_state(self_pointer s) : self(s) {}

links_state::~links_state() {
  if (!presence) return;
  outside->set({});
  caf::anon_send_exit(presence, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(notices, caf::exit_reason::user_shutdown);
  for (auto& [number, l] : links) {
    if (l.other && has_channel(l.peer)) config.channels->left(l.other.node());
    l.connection->close();
    caf::anon_send_exit(l.gateway, caf::exit_reason::user_shutdown);
    if (l.api) caf::anon_send_exit(l.api, caf::exit_reason::user_shutdown);
  }
}

links_actor::behavior_type links(links_state::self_pointer self, environment_ptr env,
                                 directory::directory_actor directory, std::shared_ptr<transport> outside,
                                 links_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = std::move(directory);
  s.outside = std::move(outside);
  s.config = std::move(config);
  s.random = s.env->random();
  s.monitor.start(s.config.self, s.config.channels, *s.env);
  s.basp = self->system().middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  s.claims = std::make_shared<claimed_ids>(wire_id(self->system()));
  s.presence = spawn_presence(*self);
  s.notices = spawn_notice_exchange(*self, s.config.self, s.presence);
  self->monitor(s.notices);
  self->set_down_handler([=](caf::down_msg& down) { self->state.down(down); });
  self->set_exit_handler([=](caf::exit_msg& m) {
    if (self->state.history) self->state.history->save();
    self->quit(std::move(m.reason));
  });
  directory::offer(s.directory, roles::presence(s.config.self.id), s.presence);
  directory::offer(s.directory, roles::fitness_notices, s.notices);
  if (s.config.self.control_plane && s.config.own_format == notice_format::messages)
    directory::offer(s.directory, typed_role<caf::actor>(policies::cluster::notice_messages_role(s.config.self.id)),
                     s.presence);
  self->send(s.directory, directory::watch_own_atom::value, self->core().subscriber());
  const dependencies needs(self, s.directory);
  directory::offer(s.directory, roles::saved_roster, self);
  if (s.config.self.control_plane)
    needs.subscribe(roles::membership);
  else
    directory::offer(s.directory, roles::membership, self);
  needs.bind(roles::service_proxy, s.service_proxy, [&s] {
    if (s.nodes) actors::notify(s.service_proxy, nodes_atom::value, s.nodes);
  });
  s.outside->set(links_actor(self));
  if (!s.config.self.control_plane) s.history = std::make_unique<history_follower>(s);
  if (!s.config.nodes_file.empty()) {
    auto known = load_nodes(s.config.nodes_file, *s.config.disk);
    if (!known)
      spdlog::warn("link: roster_not_read why=\"{}\"", known.error());
    else if (!known->empty())
      s.nodes_changed(share(std::move(*known)));
  }
  return {[=](nodes_atom, const shared<node_list>& nodes) { self->state.nodes_changed(nodes); },
          [=](peer_nodes_atom, const shared<node_list>& nodes) { self->state.peer_reported(nodes); },
          [=](watch_atom, const caf::actor& subscriber) { self->state.subscribe(subscriber); },
          [=](api_offer_atom, std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& player) {
            self->state.api_offered(link, role, player);
          },
          [=](peer_offer_atom, std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& player) {
            self->state.peer_offered(link, role, player);
          },
          [&s](sends_notices_atom, std::uint64_t link) {
            if (const auto found = s.links.find(link); found != s.links.end()) found->second.sends_notices = true;
          },
          [=](status_atom) { return self->state.views(); },
          [=](open_atom, const net::link::channel_ptr& c, std::uint64_t dialed) { self->state.opened(c, dialed); },
          [=](dial_error_atom, const std::string& why, std::uint64_t node) { self->state.dial_failed(why, node); },
          [=](lan_hint_atom, const std::string& datagram) { self->state.hint_received(datagram); },
          [=](met_atom, std::uint64_t link, const caf::actor& gateway) { self->state.met(link, gateway); },
          [=](close_atom, std::uint64_t link) { self->state.closed(link); },
          [=](offer_atom, const std::string& role, const caf::strong_actor_ptr& player) {
            self->state.own_role(role, player);
          }};
}

} // namespace troupe::actors::link
