#include "actors/cluster/link/gateway.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/cluster/notice_board.hpp"
#include "policies/cluster/notice_roles.hpp"
#include "policies/cluster/reach.hpp"
#include "policies/cluster/slow_links.hpp"
#include "policies/framework/health/problems/peer_message_invalid.hpp"
#include "policies/store/interface/history_chain.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::link {

namespace {
constexpr std::size_t role_bytes_max = 512, nodes_max = 10'000;
constexpr caf::timespan gateway_store_timeout = std::chrono::seconds(2);

/// Nobody speaks for actors of a third node.
bool speaks_for(const caf::strong_actor_ptr& sender, const caf::node_id& node) {
  return sender && sender->node() == node;
}
} // namespace

void gateway_state::hello(std::uint32_t protocol, const caf::actor& other) {
  if (!other || !speaks_for(self->current_sender(), other->node())) return;
  if (protocol == link_protocol) return self->send(links, met_atom::value, link, other);
  spdlog::error("link: protocol_unknown node={} name={} theirs={} ours={} remedy=\"run the same version on all nodes\"",
                peer.id, peer.name, protocol, link_protocol);
  self->send(links, close_atom::value, link);
}

void gateway_state::offered(const std::string& role, const caf::strong_actor_ptr& player) {
  if (own_format == notice_format::roles) open_notice_route(notice_format::roles); // Release 0.3 does not wait.
  if (role == policies::cluster::notice_messages_role(peer.id)) return open_notice_route(notice_format::messages);
  if (const auto notice = policies::cluster::parse_notice_role(role))
    return notice_received({*notice, player != nullptr}, notice_format::roles);
  const bool conditional = policies::cluster::component_providing(role).has_value();
  if (role.size() > role_bytes_max || !(conditional || policies::cluster::may_offer(peer, role)) ||
      (player && !speaks_for(self->current_sender(), player->node()))) {
    spdlog::warn("link: offer_refused node={} role={:?}", peer.id, role.substr(0, role_bytes_max));
    return;
  }
  if (role == roles::presence(peer.id).name()) peer_presence = caf::actor_cast<caf::actor>(player);
  if (conditional) return self->send(links, peer_offer_atom::value, link, role, player);
  self->send(directory, offer_atom::value, role, player, peer.id);
}

void gateway_state::notice_received(const health::notice_change& change, notice_format format) {
  open_notice_route(format);
  // A newer release may publish kinds that this one does not know.
  if (!has_notice_route || change.notice.kind > policies::health::last_notice_kind) return;
  if (policies::cluster::may_publish(peer, change.notice))
    self->send(notices, health::notice_atom::value, change);
  else
    spdlog::warn("link: offer_refused node={} role={:?}", peer.id, policies::cluster::notice_role(change.notice));
}

/// Every release that reads notices also publishes at least one, so a peer gets none before it has shown its format.
void gateway_state::open_notice_route(notice_format format) {
  const auto& peer_gateway = self->current_sender();
  if (!peer_gateway || std::exchange(has_notice_route, true)) return;
  self->send(links, sends_notices_atom::value, link);
  self->send(notices, open_atom::value,
             notice_route{self->core().subscriber(), caf::actor_cast<caf::actor>(peer_gateway), format});
}

void gateway_state::told(const shared<node_list>& nodes) {
  if (peer.control_plane && nodes && nodes->size() <= nodes_max) self->send(links, peer_nodes_atom::value, nodes);
}

void gateway_state::told(const std::string& encoded_nodes) {
  if (!peer.control_plane) return;
  auto nodes = policies::cluster::decode_nodes(encoded_nodes);
  if (nodes) return told(share(std::move(*nodes)));
  health::reporter(*self).record(health::peer_message_invalid, "nodes/" + peer.name,
                                 "cannot read its list of nodes: " + nodes.error().message());
}

/// Every release responds to this ping. It waits behind the other messages, so it also detects a backlog.
task<bool> gateway_state::is_link_slow() {
  const caf::timespan timeout = policies::cluster::slow_round_trip;
  const auto target = peer_presence;
  if (!target) throw request_error(make_error(errc::unavailable, "the peer has not offered its presence"));
  const auto sent = self->clock().now();
  const auto response = co_await ping_presence(self->core(), target, timeout);
  const auto elapsed = self->clock().now() - sent;
  // A late timer shows that this process is busy or was paused, which says nothing about the link.
  if (elapsed > timeout + (timeout / 8)) throw request_error(make_error(errc::overloaded, "the probe was delayed"));
  if (elapsed >= timeout) co_return true;
  if (!response) throw request_error(response.error());
  co_return false;
}

std::shared_ptr<bool> gateway_state::begin_read() {
  if (!pending_read.expired()) throw request_error(make_error(errc::overloaded, "the previous request is pending"));
  auto reading = std::make_shared<bool>(true);
  pending_read = reading;
  return reading;
}

task<std::int64_t> gateway_state::store_revision(std::string known_address) {
  const auto reading = begin_read();
  const auto role = roles::store_shard(0);
  const auto replica = co_await directory::client(self->core(), directory, gateway_store_timeout).find(role);
  const store::client reader(self->core(), replica, gateway_store_timeout);
  store::mvcc::range_request query;
  query.keys.key = policies::cluster::node_record_key(own.id);
  const auto found = co_await reader.range(query);
  for (const auto& entry : found->kvs) {
    const auto record = policies::cluster::decode_node_record(*entry->value);
    if (!record || record->removed || !record->control_plane) continue;
    co_return known_address.empty() || known_address == record->address ? found->header_revision : entry->mod_revision;
  }
  throw request_error(make_error(errc::unavailable, "the peer is not a control-plane node"));
}

/// The first request creates the chain, so a cluster without workers never writes it.
task<std::string> gateway_state::report_history(std::uint64_t history, std::uint64_t index) {
  const auto reading = begin_read();
  const auto role = roles::store_shard(0);
  const auto replica = co_await directory::client(self->core(), directory, gateway_store_timeout).find(role);
  const store::client member(self->core(), replica, gateway_store_timeout);
  store::mvcc::range_request query;
  query.keys.key = policies::cluster::history_chain_key;
  const auto found = co_await member.range(query);
  const auto status = co_await member.status();
  policies::cluster::history_chain chain;
  if (found->kvs.empty()) {
    store::mvcc::txn_request create;
    create.compares.push_back(
        {query.keys, store::mvcc::compare_target::mod_revision, store::mvcc::compare_operator::equal, 0, {}});
    create.success.emplace_back(
        store::mvcc::put_request{.key = query.keys.key, .value = store::mvcc::make_bytes(chain.encode())});
    co_await member.txn(create).or_error(); // The worker's next request tries again.
  } else {
    // The next leader reports and replaces a chain that cannot be decoded.
    chain = policies::cluster::history_chain::decode(*found->kvs.front()->value).value_or(chain);
  }
  const policies::cluster::history_report report{
      .has_position = history == 0 || chain.contains({history, index}, status.applied_index),
      .position = chain.position_of(status.term, status.applied_index),
      .revision = found->header_revision};
  // Until this host has recorded its history as the leader, its own entries would count as those of its predecessor.
  if (history != 0 && report.has_position && !report.position && status.leading && replica.node() == self->node())
    throw request_error(make_error(errc::unavailable, "the store's leader has not recorded its history yet"));
  co_return encode(report);
}

namespace {

api::json::object describe(const gateway_state& s) {
  return {{"link", s.link}, {"peer", s.peer.id}, {"name", s.peer.name}, {"controlPlane", s.peer.control_plane}};
}

} // namespace

gateway_actor::behavior_type gateway(gateway_state::self_pointer self, std::uint64_t link,
                                     policies::cluster::node_identity own, policies::cluster::node_identity peer,
                                     links_actor links, notice_exchange_actor notices, notice_format own_format,
                                     directory::directory_actor directory) {
  auto& s = self->state;
  s.link = link;
  s.own = std::move(own);
  s.peer = std::move(peer);
  s.links = std::move(links);
  s.notices = std::move(notices);
  s.own_format = own_format;
  s.directory = std::move(directory);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](round_trip_atom) -> caf::result<bool> {
        if (!speaks_for(self->current_sender(), self->node()))
          return make_error(errc::invalid_argument, "a peer cannot send this request");
        return self->respond_with(self->state.is_link_slow());
      },
      [=](store_revision_atom, const std::string& known_address) -> caf::result<std::int64_t> {
        return self->respond_with(self->state.store_revision(known_address));
      },
      [=](history_atom, std::uint64_t history, std::uint64_t index) -> caf::result<std::string> {
        return self->respond_with(self->state.report_history(history, index));
      },
      [=](hello_atom, std::uint32_t protocol, const caf::actor& other) { self->state.hello(protocol, other); },
      [=](offer_atom, const std::string& role, const caf::strong_actor_ptr& player) {
        self->state.offered(role, player);
      },
      [=](health::notice_atom, const health::notice_change& change) {
        self->state.notice_received(change, notice_format::messages);
      },
      [=](nodes_atom, const shared<node_list>& nodes) { self->state.told(nodes); },
      [=](nodes_atom, const std::string& nodes) { self->state.told(nodes); },
  };
}

} // namespace troupe::actors::link
