#pragma once
#include "actors/cluster/link/notice_exchange.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors {

/// Gives a fixture a notice exchange, and plays the peers at the other ends of its links.
class notice_peers {
public:
  explicit notice_peers(actor_fixture& fixture) : fixture_(fixture) {
    exchange_ = fixture.own(link::spawn_notice_exchange(*fixture.self.ptr(), {.control_plane = true}, nullptr));
    directory::offer(fixture.dir, roles::fitness_notices, exchange_);
    connect(0);
  }

  void publish(std::uint64_t peer, const policies::health::fitness_notice& notice) {
    if (!gateways_.contains(peer)) connect(peer);
    caf::send_as(gateways_.at(peer), exchange_, health::notice_atom::value, health::notice_change{notice, true});
    fixture_.run();
  }
  /// Whether the peers have received the notice from the fixture's host.
  [[nodiscard]] bool is_published(const policies::health::fitness_notice& notice) const {
    return received_->contains(notice);
  }

private:
  struct gateway_state {
    static inline const char* name = "test_gateway";
  };

  void connect(std::uint64_t peer) {
    const auto gateway = fixture_.own(fixture_.sys.spawn([received = received_](stateful<gateway_state>*) {
      return caf::behavior{[received](health::notice_atom, const health::notice_change& change) {
        if (change.is_active)
          received->insert(change.notice);
        else
          received->erase(change.notice);
      }};
    }));
    gateways_[peer] = gateway;
    actors::notify(exchange_, open_atom::value, link::notice_route{gateway, gateway});
  }

  actor_fixture& fixture_;
  link::notice_exchange_actor exchange_;
  std::map<std::uint64_t, caf::actor> gateways_;
  std::shared_ptr<policies::health::notice_set> received_ = std::make_shared<policies::health::notice_set>();
};

} // namespace troupe::actors
