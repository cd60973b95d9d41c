#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/member/store_meter.hpp"
#include "actors/store/member/upkeep.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <caf/actor_clock.hpp>
#include <map>
#include <optional>

namespace troupe::actors::store {

struct autopilot_settings {
  policies::cluster::autopilot_config rules{};
  std::uint32_t shard = 0;
  std::uint64_t member = 1; ///< The ID of this process's member
  caf::timespan interval{std::chrono::milliseconds(500)};
  caf::timespan timeout{std::chrono::seconds(5)};
  /// A removal that has not come to its end by then was given up by whoever began it: the node may vote again.
  std::chrono::seconds leaving_max{60};
  /// A member on a former host stays a learner for this long, so that its users can switch to another member.
  caf::timespan drain_time{std::chrono::seconds(2)};
  /// Of a volatile shard: says who may be a member, and is told of the voters before they change. Else null.
  ballots_actor ballots{};
};

/// An actor that follows the nodes and the placement of shards.
using placement_listener_actor = caf::typed_actor<
    /// The cluster's nodes have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// The shard map has changed.
    caf::reacts_to<changed_atom, shared<shards::shard_map>>>;

struct autopilot_state {
  static inline const char* name = "autopilot";
  using self_pointer = stateful<autopilot_state, placement_listener_actor::base>*;
  explicit autopilot_state(self_pointer s) : self(s) {}

  using steps = std::vector<policies::cluster::member_step>;
  task<> look();
  /// `allowed` has the IDs that may be members.
  [[nodiscard]] steps decide(const store_status& s, std::vector<std::uint64_t> allowed, std::uint64_t preferred_voter);
  [[nodiscard]] bool follows_shard_0(const store_status& s) const;
  task<> carry_out(std::uint64_t term, const steps& wanted);
  /// Returns the ID that each store node's member of a durable shard should have.
  task<std::vector<std::uint64_t>> durable_members(const store_status& s);
  void report_redundancy(const store_status& s) const;
  void again();
  [[nodiscard]] client client_of(const store_actor& member) const { return {self->core(), member, config.timeout}; }
  [[nodiscard]] std::set<std::uint64_t> leaving();
  void nodes_changed(const shared<node_list>& now);
  [[nodiscard]] policies::cluster::group_view on_hosts(policies::cluster::group_view view);

  self_pointer self;
  autopilot_settings config;
  directory::directory_actor directory;
  own_member_actor store; ///< the member of this process; null while there is none
  store_actor shard_0; ///< any member of shard 0
  std::optional<store_meter> meter;
  shared<node_list> nodes;
  shared<shards::shard_map> map; ///< Shard 0 does not need it.
  policies::cluster::node_ids ready_hosts;  ///< The shard's hosts if they have all caught up, else empty
  caf::actor_clock::time_point ready_since;
  /// The members of shard 0 on nodes that may have had the store. A handle is null if the node runs none.
  std::map<std::uint64_t, store_actor> released;
  /// By node, the running member of each node that has been repaired.
  std::map<std::uint64_t, store_actor> repaired;
  std::map<std::uint64_t, caf::actor_clock::time_point> heard; ///< when each member was last alive
  /// By node: the removal that was seen, and when first.
  std::map<std::uint64_t, std::pair<std::int64_t, caf::actor_clock::time_point>> removals;
};

/// `autopilot(self, directory, settings)`: beside every member; that of the leader keeps the group in shape. Takes the
/// records of nodes from the role "membership".
placement_listener_actor::behavior_type autopilot(autopilot_state::self_pointer self,
                                                  directory::directory_actor directory, autopilot_settings config);

} // namespace troupe::actors::store
