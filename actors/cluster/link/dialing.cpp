// Finds and dials peers, and checks that a server at a new address does not have an outdated store.
#include "actors/cluster/link/history_follower.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/cluster/reach.hpp"
#include "policies/framework/health/problems/member_search_unavailable.hpp"
#include "policies/framework/health/problems/server_data_outdated.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

namespace {
using policies::cluster::node_identity;
using policies::cluster::node_record;
constexpr std::chrono::seconds lan_search_interval{2};
} // namespace

bool links_state::needs_link(const node_record& record) const {
  return !record.removed && record.id != config.self.id && (config.self.control_plane || record.control_plane);
}

bool links_state::dials_first(const node_record& record) const {
  return policies::cluster::dials(config.self, node_identity{record.id, record.name, record.control_plane});
}

/// The source of a restored cluster may still run, and must keep the nodes that have not come here by themselves.
bool links_state::may_dial(const node_record& record) const {
  if (!needs_link(record)) return false;
  return record.lineage == lineage || dials_first(record);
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

void links_state::again(std::uint64_t node, caf::timespan extra_reverse_delay) {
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
  if (!dials_first(*r)) delay += config.reverse_dial_delay + extra_reverse_delay;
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
    lan = std::move(*joined);
  }
  error_or<> sent;
  if (config.self.control_plane)
    sent = lan(policies::cluster::encode_announcement(lan_prefix, {config.self.id, config.address, config.port}));
  if (sent)
    problems.clear_all(health::member_search_unavailable);
  else
    problems.raise(health::member_search_unavailable, "nodes/" + config.self.name,
                   "cannot " + sent.error().message() + "; allow this traffic in the host's firewall");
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

/// At a known address, an older store is the administrator's decision.
bool links_state::needs_verification(const peer_link& l) const {
  if (!history) return false;
  const auto* r = record_of(l.peer.id);
  if (!r || !r->control_plane) return true;
  const auto address = policies::cluster::host_of_endpoint(l.connection->address());
  return history->has_seen_store() && address != r->address && address != r->address_hint;
}

/// A server sends neither roles nor records before the hello, so a rejected one has no effect on this worker.
task<> links_state::verify_server(std::uint64_t link, caf::actor other) {
  const auto peer = links.at(link).peer;
  const auto address = policies::cluster::host_of_endpoint(links.at(link).connection->address());
  const auto* r = record_of(peer.id);
  const std::string known = r && r->control_plane ? r->address : std::string("unknown");
  std::string outdated, cause;
  try {
    outdated = co_await history->check_server(other, known);
    if (!outdated.empty()) cause = fmt::format("it appeared at {} {}", address, outdated);
  } catch (const request_error& error) {
    cause = "cannot read its store revision: " + text_of(error.cause());
  }
  if (!links.contains(link)) co_return;
  if (cause.empty()) co_return greet(link, other);
  if (!outdated.empty() && linked_nodes().empty())
    health::reporter(*self).raise(health::server_data_outdated, "nodes/" + peer.name, cause);
  drop(link, cause);
  dials[peer.id].error = cause;
  dials[peer.id].rejected = false;
  tell_linked();
}

/// The server offers its watch caches after the hello, so the informers know by then whether they may resume.
task<> links_state::resume_history(std::uint64_t link, caf::actor other) {
  co_await history->resume(other);
  if (links.contains(link)) greet(link, other);
}

/// Asks the servers in turn. All workers together send at most ten requests per second.
void links_state::poll_history() {
  if (links.empty() || !nodes) return;
  poll_timer.start(std::chrono::milliseconds(100) * std::max<std::int64_t>(20, std::ssize(*nodes)));
  auto next = links.upper_bound(last_polled);
  if (next == links.end()) next = links.begin();
  last_polled = next->first;
  // A release that sends no fitness notices does not know the requests either.
  if (next->second.other && next->second.sends_notices) start_task(history->poll(next->second.other));
}

} // namespace troupe::actors::link
