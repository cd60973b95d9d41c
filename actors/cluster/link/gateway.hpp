#pragma once
#include "actors/cluster/link/messages.hpp"
#include "actors/cluster/link/notice_exchange.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "policies/framework/identity.hpp"

namespace troupe::actors::link {

/// A change of this number means that two programs do not understand each other's messages.
constexpr std::uint32_t link_protocol = 1;

using round_trip_atom = caf::atom_constant<caf::atom("round_trip")>;
using store_revision_atom = caf::atom_constant<caf::atom("store_rev")>;
using history_atom = caf::atom_constant<caf::atom("store_hist")>;

using gateway_actor = caf::typed_actor<
    /// From this process only: pings the peer, and returns whether the round trip was slow.
    caf::replies_to<round_trip_atom>::with<bool>,
    /// From a worker, even before its hello: returns the revision of shard 0. If the string is neither empty nor this
    /// node's recorded address, it returns the revision of that record instead, which does not grow while a copy of a
    /// data directory runs. Fails unless a quorum confirms that this is a control-plane node.
    caf::replies_to<store_revision_atom, std::string>::with<std::int64_t>,
    /// From a worker, even before its hello: takes the history ID and the index of its `history_position`, or zeros,
    /// and returns an encoded `history_report`. It also needs a quorum.
    caf::replies_to<history_atom, std::uint64_t, std::uint64_t>::with<std::string>,
    /// The peer's protocol version and its gateway.
    caf::reacts_to<hello_atom, std::uint32_t, caf::actor>,
    /// The peer offers a role, or withdraws it with a null provider.
    caf::reacts_to<offer_atom, std::string, caf::strong_actor_ptr>,
    /// The peer publishes or withdraws a fitness notice.
    caf::reacts_to<health::notice_atom, health::notice_change>,
    /// From a control-plane node: the node records.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// The same as JSON, for nodes that know placement, because the wire type lacks it.
    caf::reacts_to<nodes_atom, std::string>>;

/// The face of this process for one peer. The peer is authenticated, but a worker's word is taken only where
/// `policies::cluster::may_offer` allows it.
struct gateway_state {
  static inline const char* name = "gateway";
  using self_pointer = stateful<gateway_state, gateway_actor::base>*;
  explicit gateway_state(self_pointer s) : self(s) {}

  void hello(std::uint32_t protocol, const caf::actor& other);
  void offered(const std::string& role, const caf::strong_actor_ptr& player);
  void notice_received(const health::notice_change& change, notice_format format);
  void open_notice_route(notice_format format);
  void told(const shared<node_list>& nodes);
  void told(const std::string& encoded_nodes);
  task<bool> is_link_slow();
  /// Reserves the peer's one read of the store, until the result is destroyed.
  [[nodiscard]] std::shared_ptr<bool> begin_read();
  task<std::int64_t> store_revision(std::string known_address);
  task<std::string> report_history(std::uint64_t history, std::uint64_t index);

  self_pointer self;
  std::uint64_t link = 0;
  caf::actor peer_presence; ///< The directory may instead have the stand-in that a node API offers.
  std::weak_ptr<bool> pending_read; ///< Limits a peer to one read of the store at a time.
  policies::cluster::node_identity own, peer;
  links_actor links;
  notice_exchange_actor notices;
  notice_format own_format = notice_format::messages;
  bool has_notice_route = false;
  directory::directory_actor directory;
};

gateway_actor::behavior_type gateway(gateway_state::self_pointer self, std::uint64_t link,
                                     policies::cluster::node_identity own, policies::cluster::node_identity peer,
                                     links_actor links, notice_exchange_actor notices, notice_format own_format,
                                     directory::directory_actor directory);

} // namespace troupe::actors::link
