#include "actors/cluster/link/links.hpp"
#include "actors/cluster/link/gateway.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/cluster/member_health.hpp"
#include "policies/cluster/peer_fitness.hpp"
#include "policies/cluster/reach.hpp"
#include "policies/cluster/roster_updates.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

namespace {

using policies::cluster::node_identity;
using policies::cluster::node_record;

constexpr auto handshake_limit = std::chrono::seconds(3);
constexpr std::chrono::seconds lan_search_delay{1}, lan_search_interval{2};
/// A linked peer also connects when both sides dial at once, or when this node has another member's former address.
/// Unlike a copy of the peer, it does not keep trying.
constexpr std::uint64_t harmless_duplicates = 3;
constexpr std::size_t peer_endpoints_max = 16;
constexpr const char* revision_file_suffix = ".revision";

/// Does nothing but live: its end tells others that this process has ended.
struct presence_state {
  static inline const char* name = "presence";
};
presence_actor::behavior_type presence(stateful<presence_state, presence_actor::base>*) {
  return {[](status_atom) { return true; }};
}

node_identity identity_of(const node_record& r) { return {r.id, r.name, r.control_plane}; }

} // namespace

const node_record* links_state::record_of(std::uint64_t node) const {
  if (!nodes) return nullptr;
  for (auto& r : *nodes)
    if (r.id == node) return &r;
  return nullptr;
}

bool links_state::is_removed(std::uint64_t node) const {
  auto* r = record_of(node);
  return r && r->removed;
}

links_state::peer_link* links_state::link_to(std::uint64_t node) {
  for (auto& [number, l] : links)
    if (l.peer.id == node) return &l;
  return nullptr;
}

void links_state::nodes_changed(const shared<node_list>& received) {
  if (!received) return;
  auto fresh = nodes ? policies::cluster::with_newest_placements(*received, *nodes) : *received;
  if (nodes) fresh = policies::cluster::with_address_hints(std::move(fresh), *nodes);
  set_nodes(std::move(fresh));
}

void links_state::set_nodes(node_list fresh) {
  const auto linked = linked_nodes();
  lineage = policies::cluster::cluster_lineage(fresh);
  for (auto& r : fresh)
    if (config.self.control_plane && linked.contains(r.id)) r.lineage = lineage;
  if (nodes && *nodes == fresh) return;
  const auto prefix = policies::cluster::announcement_prefix(config.cluster_id, lineage);
  if (std::exchange(lan_prefix, prefix) != prefix) lan = nullptr;
  const auto urgent = policies::cluster::urgent_recipients(nodes ? *nodes : node_list{}, fresh);
  nodes = share(std::move(fresh));
  if (service_proxy) actors::notify(service_proxy, nodes_atom::value, nodes);
  if (!config.nodes_file.empty() && !save_timer.is_pending()) save_roster();
  if (std::any_of(links.begin(), links.end(), [this](auto& l) { return is_removed(l.second.peer.id); }))
    self->after("drop_removed", config.farewell, [this] { drop_removed(); });
  for (auto& r : *nodes) {
    if (!needs_link(r) || linked.contains(r.id)) continue;
    search_timer.start(lan_search_delay);
    if (policies::cluster::dials(config.self, identity_of(r)))
      dial(r.id);
    else
      again(r.id);
  }
  for (auto& subscriber : subscribers)
    actors::notify(subscriber, nodes_atom::value, nodes);
  for (auto& [number, l] : links) {
    if (!l.other) continue;
    apply_record(l);
    l.needs_nodes = config.self.control_plane;
  }
  send_nodes_to([&](const peer_link& l) { return urgent.contains(l.peer.id); });
  if (!paces_nodes) start_task(pace_nodes());
  tell_linked();
  schedule_member_check();
}

void links_state::save_roster() {
  roster_saver.submit(*self, *env, [this, file = config.nodes_file, records = nodes, disk = config.disk] {
    return [this, saved = save_nodes(file, *records, *disk)] {
      if (saved) return health::reporter(*self).clear(health::roster_not_saved);
      health::reporter(*self).raise(health::roster_not_saved, {}, saved.error().message());
      save_timer.start(std::chrono::seconds(2));
    };
  });
}

/// A control-plane node follows the store, but may have left it before it saw its own new placement.
void links_state::peer_reported(const shared<node_list>& reported) {
  if (!config.self.control_plane)
    nodes_changed(reported);
  else if (nodes)
    nodes_changed(share(policies::cluster::with_newest_placements(*nodes, *reported)));
}

void links_state::subscribe(const caf::actor& subscriber) {
  self->monitor(subscriber);
  subscribers.push_back(subscriber);
  if (nodes) actors::notify(subscriber, nodes_atom::value, nodes);
}

void links_state::drop_removed() {
  std::vector<std::uint64_t> strangers;
  for (auto& [number, l] : links)
    if (is_removed(l.peer.id)) strangers.push_back(number);
  for (auto number : strangers)
    drop(number, "the node was removed");
}

bool links_state::needs_link(const node_record& record) const {
  return !record.removed && record.id != config.self.id && (config.self.control_plane || record.control_plane);
}

/// The source of a restored cluster may still run, and must keep the nodes that have not come here by themselves.
bool links_state::may_dial(const node_record& record) const {
  if (!needs_link(record)) return false;
  return record.lineage == lineage || policies::cluster::dials(config.self, identity_of(record));
}

void links_state::dial(std::uint64_t node) {
  auto* r = record_of(node);
  if (!r || !may_dial(*r) || r->link_port == 0 || link_to(node)) return;
  auto& d = dials[node];
  if (std::exchange(d.under_way, true)) return;
  std::set<std::string> taken{text::join_host_port(config.address, config.port)};
  for (const auto& [number, l] : links)
    taken.insert(l.endpoints.begin(), l.endpoints.end());
  const auto address = d.order.next(*r, taken);
  if (address.empty()) return dial_failed("a different node has that address", node);
  outside->dial(address, r->link_port, node);
}

void links_state::again(std::uint64_t node) {
  auto& d = dials[node];
  auto* r = record_of(node);
  if (!r || !needs_link(*r)) return;
  search_timer.start(lan_search_delay);
  if (!may_dial(*r)) return;
  if (d.retry != 0) return; // Connections that the peer opens by mistake must not keep postponing the attempt.
  auto limit = config.self.control_plane && r->control_plane ? config.voters_retry_max : config.retry_max;
  const auto doublings = std::min(d.failures, tunable("link.backoff_doublings", 10U));
  const auto wait = policies::queueing::backoff_delay(config.retry_min, limit, doublings);
  ++d.failures;
  auto jitter = caf::timespan(std::uniform_int_distribution<std::int64_t>(0, wait.count() / 2)(random.value()));
  caf::timespan delay = wait / 2 + jitter;
  if (!policies::cluster::dials(config.self, identity_of(*r))) delay += config.reverse_dial_delay;
  d.retry = ++last_retry;
  self->after("dial", delay, [this, node, retry = d.retry] {
    if (dials[node].retry != retry) return;
    dials[node].retry = 0;
    dial(node);
  });
}

void links_state::dial_failed(const std::string& why, std::uint64_t node) {
  constexpr std::uint32_t logged_failures = 16; // With several addresses, the error differs at each attempt.
  auto& d = dials[node];
  d.under_way = false;
  if (link_to(node)) return;
  if (d.error != why && (d.failures < logged_failures || d.failures % logged_failures == 0))
    spdlog::info("link: not_reached node={} why=\"{}\"", node, why);
  d.error = why;
  if (std::exchange(d.rejected, false)) tell_linked();
  again(node);
}

/// Repeats only while a link is missing. Each link has a control-plane node at one end, so workers only listen.
void links_state::search_lan() {
  if (!nodes || !policies::cluster::is_lan_address(config.address)) return;
  const health::reporter problems(*self);
  const auto linked = linked_nodes();
  if (std::ranges::none_of(*nodes, [&](const node_record& r) { return needs_link(r) && !linked.contains(r.id); })) {
    lan = nullptr;
    return problems.clear_all(health::member_search_unavailable);
  }
  search_timer.start(lan_search_interval);
  if (!lan) {
    auto joined = outside->join_lan(text::family_of(config.address) == text::ip_family::ipv6, lan_prefix);
    if (!joined)
      return problems.raise(health::member_search_unavailable, "nodes/" + config.self.name,
                            "cannot " + joined.error().message());
    problems.clear_all(health::member_search_unavailable);
    lan = std::move(*joined);
  }
  if (config.self.control_plane)
    lan(policies::cluster::encode_announcement(lan_prefix, {config.self.id, config.address, config.port}));
  if (const auto found = std::exchange(new_server, std::nullopt); found && links.empty())
    outside->dial(found->address, found->port, 0);
}

/// The hint waits for the next regular attempt, so that datagrams cannot cause additional traffic.
void links_state::hint_received(const std::string& datagram) {
  const auto hint = policies::cluster::read_announcement(lan_prefix, datagram, config.address);
  if (!hint) return;
  const auto* r = record_of(hint->node);
  if (r && needs_link(*r) && !link_to(r->id)) dials[r->id].order.suggest(*r, hint->address);
  if (!config.self.control_plane && hint->port != 0 && policies::cluster::may_be_new_server(r)) new_server = hint;
}

/// Saves where a control-plane peer was authenticated, for check-ins and the next start. This needs no quorum.
void links_state::remember_address(const peer_link& l) {
  const auto* r = record_of(l.peer.id);
  const auto address = policies::cluster::host_of_endpoint(l.connection->address());
  if (!r || !r->control_plane || !policies::cluster::is_lan_address(address)) return;
  if (address == r->candidate_addresses().front()) return;
  // The source of a connection may be a NAT gateway, so it is saved only if this node's own attempts came first.
  if (!l.dialed && !policies::cluster::dials(config.self, l.peer) && address != r->address)
    return dials[r->id].order.suggest(*r, address);
  node_list fresh = *nodes;
  std::ranges::find(fresh, r->id, &node_record::id)->address_hint = address == r->address ? std::string() : address;
  set_nodes(std::move(fresh));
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
  // If the two sides keep different connections, neither comes up, and the side that dials first retries sooner.
  if (!existing)
    add_link(c, peer.value(), dialed != 0);
  else if (dialed != 0 || ++existing->duplicates <= harmless_duplicates)
    c->close();
  else
    start_task(resolve_duplicate(c, peer.value()));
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
  if (dialed) l.endpoints.insert(c->address());
  l.ids = std::make_shared<reachable>();
  l.gateway = any_actor(self->spawn(gateway, number, config.self, peer, links_actor(self), directory)).handle();
  l.ids->allow(l.gateway.id());
  if (has_channel(peer)) c->hear(config.channels->hearer());
  const weak_handle<links_actor> me(self);
  auto fd = c->attach(judge_for(peer, claims, l.ids), [me, number] { me.notify(close_atom::value, number); });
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

/// At a known address, an older store is the administrator's decision.
bool links_state::needs_verification(const peer_link& l) const {
  if (config.self.control_plane) return false;
  const auto* r = record_of(l.peer.id);
  if (!r || !r->control_plane) return true;
  const auto address = policies::cluster::host_of_endpoint(l.connection->address());
  return seen_revision > 0 && address != r->address && address != r->address_hint;
}

/// A server sends neither roles nor records before the hello, so a rejected one has no effect on this worker.
task<> links_state::verify_server(std::uint64_t link, caf::actor other) {
  const auto peer = links.at(link).peer;
  const auto address = policies::cluster::host_of_endpoint(links.at(link).connection->address());
  const auto* r = record_of(peer.id);
  const std::string known = r && r->control_plane ? r->address : std::string("unknown");
  const caf::timespan timeout = handshake_limit;
  const auto reported =
      co_await self->request(other, timeout, store_revision_atom::value, known).as<std::int64_t>().or_error();
  if (!links.contains(link)) co_return;
  if (reported && *reported >= seen_revision) co_return greet(link, other);
  const auto cause = reported ? fmt::format("it appeared at {} with store revision {}, but {} has already seen {}",
                                            address, *reported, config.self.name, seen_revision)
                              : "cannot read its store revision: " + text_of(reported.error());
  if (reported && linked_nodes().empty())
    health::reporter(*self).raise(health::server_data_outdated, "nodes/" + peer.name, cause);
  drop(link, cause);
  dials[peer.id].error = cause;
  dials[peer.id].rejected = false;
  tell_linked();
}

/// Asks the servers in turn. All workers together send at most ten requests per second.
task<> links_state::poll_revision() {
  if (links.empty() || !nodes) co_return;
  poll_timer.start(std::chrono::milliseconds(100) * std::max<std::int64_t>(20, std::ssize(*nodes)));
  auto next = links.upper_bound(last_polled);
  if (next == links.end()) next = links.begin();
  last_polled = next->first;
  const auto other = next->second.other;
  const caf::timespan timeout = handshake_limit;
  const directory::client lookup(self->core(), directory, timeout);
  // A release without this notice does not know the request.
  const typed_role<caf::actor> notice(
      policies::cluster::notice_role(next->second.peer.id, policies::cluster::fitness_notice::reporting));
  const std::string any_address;
  try {
    const auto provider = co_await lookup.current(notice);
    if (!other || !provider) co_return;
    const std::int64_t reported =
        co_await self->request(other, timeout, store_revision_atom::value, any_address).as<std::int64_t>();
    seen_revision = reported; // It decreases if an older store has started at a known address.
  } catch (const request_error&) {
    co_return; // The server reports the problems of its store.
  }
  if (saved_revision == 0 || seen_revision < saved_revision) save_revision();
  revision_timer.start(std::chrono::minutes(10));
}

void links_state::load_revision() {
  const auto file = config.nodes_file + revision_file_suffix;
  if (config.self.control_plane || !config.disk->exists(file)) return;
  const std::string content = config.disk->load(file).value_or("");
  seen_revision = saved_revision = text::parse_integer<std::int64_t>(content).value_or(0);
  if (seen_revision == 0) spdlog::warn("link: revision_not_read file={}", file);
}

/// Even an idle store's revision grows, so this runs rarely, and when the last link closes or the node stops.
void links_state::save_revision() {
  if (config.nodes_file.empty() || std::exchange(saved_revision, seen_revision) == seen_revision) return;
  const auto file = config.nodes_file + revision_file_suffix;
  revision_saver.submit(*self, *env, [this, file, content = std::to_string(seen_revision), disk = config.disk] {
    return [this, saved = disk->save_private(file, content)] {
      if (saved) return health::reporter(*self).clear(health::roster_not_saved, "revision");
      health::reporter(*self).raise(health::roster_not_saved, "revision", saved.error().message());
      saved_revision = -1;
      revision_timer.restart(std::chrono::seconds(2));
    };
  });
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
  if (!config.self.control_plane) poll_timer.start(std::chrono::milliseconds(200));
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
  if (l.other && linked_nodes().empty()) save_revision();
  again(l.peer.id);
  schedule_member_check();
  if (l.peer.control_plane) tell_linked();
}

void links_state::closed(std::uint64_t link) { drop(link, "the connection was closed"); }

void links_state::down(const caf::actor_addr& source) {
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

links_state::~links_state() {
  if (!presence) return;
  outside->set({});
  caf::anon_send_exit(presence, caf::exit_reason::user_shutdown);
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
  s.presence = any_actor(self->spawn(presence)).handle();
  self->set_down_handler([=](caf::down_msg& down) { self->state.down(down.source); });
  self->set_exit_handler([=](caf::exit_msg& m) {
    self->state.save_revision();
    self->quit(std::move(m.reason));
  });
  directory::offer(s.directory, roles::presence(s.config.self.id), s.presence);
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
  if (!s.config.nodes_file.empty()) {
    s.load_revision();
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

// What crosses a link: roles in both directions, and the node records.

/// A peer gets no node API before its record is known, because its certificate does not name its components.
void links_state::apply_record(peer_link& l) {
  const auto* record = record_of(l.peer.id);
  if (record == nullptr) return;
  const auto components = record->components();
  if (l.components == components && l.knows_placement == record->placed.has_value()) return;
  l.components = components;
  l.knows_placement = record->placed.has_value();
  for (const auto& [role, player] : own)
    if (is_for(l, role) && !policies::cluster::may_reach(config.self, l.peer, role)) offer(l, role, player);
  admit_offers(l);
  // A node that is about to restart as an API server keeps what it has until then.
  if (!config.make_node_api || components.has(policies::cluster::component::apiserver)) return;
  const weak_handle<links_actor> me(self);
  const auto on_offer = [me, number = l.number](const std::string& role, const caf::strong_actor_ptr& provider) {
    me.notify(api_offer_atom::value, number, role, provider);
  };
  if (!l.api) l.api = config.make_node_api(self->system(), l.peer, on_offer);
  actors::notify(l.api, components_atom::value, to_text(components));
}

void links_state::send_nodes(const peer_link& l, const std::string& encoded) {
  if (!config.self.control_plane) return;
  if (l.knows_placement)
    caf::send_as(l.gateway, l.other, nodes_atom::value, encoded);
  else if (!l.peer.control_plane)
    caf::send_as(l.gateway, l.other, nodes_atom::value, nodes);
}

bool links_state::send_nodes_to(const std::function<bool(const peer_link&)>& selected) {
  std::string encoded;
  for (auto& [number, l] : links) {
    if (!l.needs_nodes || !selected(l)) continue;
    if (encoded.empty()) encoded = policies::cluster::encode(*nodes);
    send_nodes(l, encoded);
    l.needs_nodes = false;
  }
  return !encoded.empty();
}

/// The first change after a quiet period is sent at once.
task<> links_state::pace_nodes() {
  paces_nodes = true;
  const std::function<bool(const peer_link&)> all = [](const peer_link&) { return true; };
  while (send_nodes_to(all)) {
    const caf::timespan interval = policies::cluster::roster_update_interval(nodes->size());
    if (interval == caf::timespan::zero()) break;
    co_await wait_for(self->core(), interval);
  }
  paces_nodes = false;
}

bool links_state::is_for(const peer_link& l, std::string_view role) const {
  if (policies::cluster::may_reach(config.self, l.peer, role)) return true;
  return l.peer.control_plane && l.knows_placement && l.components &&
         policies::cluster::is_needed_by(*l.components, role);
}

void links_state::offer_all(peer_link& l) {
  for (const auto& [role, player] : own)
    if (is_for(l, role)) offer(l, role, player);
}

void links_state::offer(peer_link& l, const std::string& role, const caf::strong_actor_ptr& player) {
  if (player) l.ids->allow(player->id());
  caf::send_as(l.gateway, l.other, offer_atom::value, role, player);
}

void links_state::own_role(const std::string& role, const caf::strong_actor_ptr& player) {
  own[role] = player;
  for (auto& [number, l] : links)
    if (l.other && is_for(l, role)) offer(l, role, player);
  if (!player) own.erase(role);
}

void links_state::api_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& player) {
  if (const auto found = links.find(link); found != links.end()) offer(found->second, role, player);
}

void links_state::peer_offered(std::uint64_t link, const std::string& role, const caf::strong_actor_ptr& player) {
  const auto found = links.find(link);
  if (found == links.end()) return;
  found->second.conditional[role] = player;
  admit_offers(found->second);
}

void links_state::admit_offers(const peer_link& l) {
  for (const auto& [role, player] : l.conditional) {
    const auto needed = policies::cluster::component_providing(role);
    const bool is_assigned = needed && l.components && l.components->has(*needed);
    self->send(directory, offer_atom::value, role, is_assigned ? player : caf::strong_actor_ptr{}, l.peer.id);
  }
}

} // namespace troupe::actors::link
