#include "actors/cluster/link/notice_exchange.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/cluster/notice_board.hpp"
#include "policies/cluster/notice_roles.hpp"
#include "policies/framework/health/problems/peer_message_invalid.hpp"
#include "policies/framework/invariant.hpp"
#include <caf/send.hpp>

namespace troupe::actors::link {

namespace {

struct notice_exchange_state {
  static inline const char* name = "notice_exchange";
  using self_pointer = stateful<notice_exchange_state, notice_exchange_actor::base>*;
  using fitness_notice = policies::health::fitness_notice;
  using notice_set = policies::health::notice_set;
  /// A peer's ID on the board is the actor ID of its gateway, which is never 0.
  using publisher_id = policies::cluster::notice_board::publisher_id;
  static constexpr publisher_id this_host = 0;

  explicit notice_exchange_state(self_pointer s) : self(s) {}

  void subscribe(const caf::actor& subscriber);
  void open(const notice_route& route);
  void replace_own(const notice_set& wanted);
  void apply(publisher_id publisher, const health::notice_change& change);
  void down(const caf::actor_addr& source);
  void send_to_peer(const notice_route& route, const health::notice_change& change) const;
  [[nodiscard]] std::string process_of(publisher_id publisher) const;

  self_pointer self;
  policies::cluster::node_identity own;
  caf::actor presence;
  policies::cluster::notice_board board;
  std::map<publisher_id, notice_route> routes;
  std::set<caf::actor> subscribers;
};

void notice_exchange_state::subscribe(const caf::actor& subscriber) {
  if (subscribers.insert(subscriber).second) self->monitor(subscriber);
  for (const auto& [notice, publishers] : board.active()) {
    const auto newest = *publishers.rbegin();
    actors::notify(subscriber, health::notice_atom::value, health::notice_change{notice, true}, process_of(newest));
  }
}

void notice_exchange_state::open(const notice_route& route) {
  const bool is_new = routes.emplace(route.gateway.id(), route).second;
  invariant(is_new, "a link has one format for its lifetime");
  self->monitor(route.gateway);
  for (const auto& notice : board.notices_of(this_host))
    send_to_peer(route, {notice, true});
}

/// New notices go first, so that a peer never sees a gap between two that replace each other.
void notice_exchange_state::replace_own(const notice_set& wanted) {
  const auto publish = [this](const health::notice_change& change) {
    apply(this_host, change);
    for (const auto& [id, route] : routes)
      send_to_peer(route, change);
  };
  auto obsolete = board.notices_of(this_host);
  for (const auto& notice : wanted)
    if (obsolete.erase(notice) == 0) publish({notice, true});
  for (const auto& notice : obsolete)
    publish({notice, false});
}

/// Subscribers also learn of a second publisher, because it may be the next process of the same node.
void notice_exchange_state::apply(publisher_id publisher, const health::notice_change& change) {
  using outcome = policies::cluster::notice_board::outcome;
  std::string process;
  if (change.is_active) {
    const auto result = board.add(publisher, change.notice);
    if (result == outcome::too_many)
      health::reporter(*self).record(health::peer_message_invalid, {}, "a host has published too many fitness notices");
    if (result != outcome::added) return;
    process = process_of(publisher);
  } else if (!board.withdraw(publisher, change.notice)) {
    return;
  }
  for (const auto& subscriber : subscribers)
    actors::notify(subscriber, health::notice_atom::value, change, process);
}

void notice_exchange_state::down(const caf::actor_addr& source) {
  std::erase_if(subscribers, [&source](const auto& each) { return each.address() == source; });
  if (routes.erase(source.id()) == 0) return;
  for (const auto& notice : board.notices_of(source.id()))
    apply(source.id(), {notice, false});
}

/// The gateway is the sender, because a worker can address any actor that has written to it.
void notice_exchange_state::send_to_peer(const notice_route& route, const health::notice_change& change) const {
  if (!policies::cluster::may_publish(own, change.notice)) return; // It affects only this host's own ranking.
  if (route.format == notice_format::messages)
    return caf::send_as(route.gateway, route.peer_gateway, health::notice_atom::value, change);
  const caf::strong_actor_ptr provider(change.is_active ? presence->ctrl() : nullptr);
  caf::send_as(route.gateway, route.peer_gateway, offer_atom::value, policies::cluster::notice_role(change.notice),
               provider);
}

std::string notice_exchange_state::process_of(publisher_id publisher) const {
  return caf::to_string(publisher == this_host ? self->node() : routes.at(publisher).peer_gateway.node());
}

api::json::object describe_exchange(const notice_exchange_state& s) {
  const auto uses_roles = [](const auto& each) { return each.second.format == notice_format::roles; };
  const auto name_of = [](const auto& each) { return api::json::string(policies::cluster::notice_role(each.first)); };
  return {{"peers", s.routes.size()},
          {"olderPeers", std::ranges::count_if(s.routes, uses_roles)},
          {"notices", listed(s.board.active(), name_of)}};
}

notice_exchange_actor::behavior_type notice_exchange(notice_exchange_state::self_pointer self,
                                                     const policies::cluster::node_identity& own,
                                                     const caf::actor& presence) {
  auto& s = self->state;
  s.own = own;
  s.presence = presence;
  self->set_down_handler([&s](caf::down_msg& down) { s.down(down.source); });
  tell_state(self, [&s] { return describe_exchange(s); });
  return {
      [&s](watch_atom, const caf::actor& subscriber) { s.subscribe(subscriber); },
      [&s](health::own_notices_atom, const shared<policies::health::notice_set>& wanted) { s.replace_own(*wanted); },
      [&s](open_atom, const notice_route& route) { s.open(route); },
      [&s](health::notice_atom, const health::notice_change& change) {
        const auto& gateway = s.self->current_sender();
        invariant(gateway && s.routes.contains(gateway->id()), "a gateway opens its route before it sends a notice");
        s.apply(gateway->id(), change);
      },
  };
}

} // namespace

notice_exchange_actor spawn_notice_exchange(caf::local_actor& parent, const policies::cluster::node_identity& own,
                                            const caf::actor& presence) {
  return parent.spawn(notice_exchange, own, presence);
}

} // namespace troupe::actors::link
