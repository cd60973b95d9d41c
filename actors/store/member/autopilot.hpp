#pragma once
#include "actors/framework/base/fitness.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/messages.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/member/upkeep.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <caf/actor_clock.hpp>
#include <map>
#include <optional>
#include <string>

namespace troupe::actors::store {

/// Shows a member of the store under the names that dashboards for etcd ask for.
class store_meter {
public:
  explicit store_meter(std::uint32_t shard) : shard_(std::to_string(shard)) {}

  void show(const store_status& s) {
    if (s.leader != 0 && s.leader != leader_) {
      if (leader_ != 0) changes_->fetch_add(1, std::memory_order_relaxed);
      leader_ = s.leader;
    }
    set(has_leader_, s.leader != 0);
    set(is_leader_, s.leading);
    set(committed_, s.commit_index);
    set(applied_, s.applied_index);
    set(pending_, s.waiting);
    set(bytes_, s.database_bytes);
    set(storage_bytes_, s.database_bytes);
  }

private:
  using cell_ptr = std::shared_ptr<metrics::cell>;
  [[nodiscard]] cell_ptr one(const metrics::family& f) const {
    return metrics::instruments::instance().count(f, {{"shard", shard_}});
  }
  static void set(const cell_ptr& to, std::uint64_t value) {
    to->store(static_cast<std::int64_t>(value), std::memory_order_relaxed);
  }

  std::string shard_;
  std::uint64_t leader_ = 0;
  cell_ptr has_leader_ = one({"etcd_server_has_leader", "gauge",
                              "Whether or not a leader exists. 1 is existence, 0 is "
                              "not."}),
           is_leader_ = one({"etcd_server_is_leader", "gauge",
                             "Whether or not this member is a leader. 1 if is, 0 "
                             "otherwise."}),
           changes_ = one({"etcd_server_leader_changes_seen_total", "counter", "The number of leader changes seen."}),
           committed_ = one({"etcd_server_proposals_committed_total", "gauge",
                             "The total number of consensus proposals committed."}),
           applied_ = one(
               {"etcd_server_proposals_applied_total", "gauge", "The total number of consensus proposals applied."}),
           pending_ = one({"etcd_server_proposals_pending", "gauge",
                           "The current number of pending proposals to "
                           "commit."}),
           bytes_ = one({"etcd_mvcc_db_total_size_in_bytes", "gauge",
                         "Total size of the underlying database "
                         "physically allocated in bytes."}),
           storage_bytes_ = one({"apiserver_storage_size_bytes", "gauge",
                                 "[STABLE] Size of the storage database file "
                                 "physically allocated in bytes."});
};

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
  std::shared_ptr<const host_fitness> fitness{}; ///< If null, no host counts as impaired.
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
  void end_idle();
  [[nodiscard]] client client_of(const store_actor& member) const { return {self->core(), member, config.timeout}; }
  [[nodiscard]] std::set<std::uint64_t> leaving();
  void nodes_changed(const shared<node_list>& now);
  [[nodiscard]] policies::cluster::group_view on_hosts(policies::cluster::group_view view);

  self_pointer self;
  autopilot_settings config;
  directory::directory_actor directory;
  own_member_actor store; ///< the member of this process; null while there is none
  store_actor shard_0;    ///< any member of shard 0
  std::optional<store_meter> meter;
  policies::cluster::lag_window lag;
  shared<node_list> nodes;
  shared<shards::shard_map> map;           ///< Shard 0 does not need it.
  policies::cluster::node_ids ready_hosts; ///< The shard's hosts if they have all caught up, else empty
  caf::actor_clock::time_point ready_since;
  /// The members of shard 0 on nodes that may have had the store. A handle is null if the node runs none.
  std::map<std::uint64_t, store_actor> released;
  /// By node, the running member of each node that has been repaired.
  std::map<std::uint64_t, store_actor> repaired;
  std::map<std::uint64_t, caf::actor_clock::time_point> heard; ///< when each member was last alive
  /// By node: the removal that was seen, and when first.
  std::map<std::uint64_t, std::pair<std::int64_t, caf::actor_clock::time_point>> removals;
  /// The only node of a cluster has nothing to decide until the node records change. It only updates its metrics.
  actor_timer idle_timer{self->core(), "check_members", [this] { start_task(look()); }};
};

/// `autopilot(self, directory, settings)`: beside every member; that of the leader keeps the group in shape. Takes the
/// records of nodes from the role "membership".
placement_listener_actor::behavior_type autopilot(autopilot_state::self_pointer self,
                                                  directory::directory_actor directory, autopilot_settings config);

} // namespace troupe::actors::store
