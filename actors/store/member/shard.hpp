#pragma once
#include "actors/store/member/disk_guard.hpp"
#include "actors/store/member/forwarding.hpp"
#include "actors/store/member/history_recorder.hpp"
#include "actors/store/member/leases.hpp"
#include "actors/store/member/maintenance.hpp"
#include "actors/store/member/reads.hpp"
#include "actors/store/member/renewals.hpp"
#include "actors/store/member/watches.hpp"
#include <set>

namespace troupe::actors::store {

/// The Raft driver of one member. It owns the member's parts, and decides in which order they act.
class shard {
public:
  shard(shard_pointer self, store_dependencies with, store_config config, std::unique_ptr<raft::fsm> fsm,
        std::uint64_t writer_id);

  shard_actor::behavior_type start();

private:
  /// A request that another member has forwarded is never forwarded again.
  enum class origin : std::uint8_t { client, peer };

  // The write path (write_path.cpp).
  void write(const shared<mvcc::txn_request>& request, asker caller, origin from);
  command_result call(const shared<command_request>& request, origin from);
  [[nodiscard]] bool must_forward(origin from);
  void run();
  [[nodiscard]] std::optional<write_done> write_log();
  [[nodiscard]] bool log_written(const write_done& done);
  [[nodiscard]] bool install_snapshot(raft::batch_number durable);
  [[nodiscard]] bool apply(const raft::entries& committed);
  void send(const std::vector<raft::envelope>& messages);

  // Events.
  void tick();
  void maintain();
  void find_voters();
  void report_quorum();
  void role_changed(const raft::role_change& change);
  void receive(const shared<raft::envelope>& message);
  void peer_changed(std::uint64_t id, const member_actor& peer);
  caf::result<mvcc::revision> watch(const shared<watch_request>& request, const subscriber_actor& subscriber);
  void schedule_catch_up();
  void catch_up();
  /// Fails all pending requests and stops the actor.
  void stop(caf::error reason);

  // Messages.
  shard_actor::behavior_type make_behavior();
  template <class Handler> auto with_turn(Handler handle);
  template <class Response, class Handler> caf::result<shared<Response>> serve(Handler handle);
  template <class Group, class Handler> caf::result<group_answers> serve_group(const Group& group, Handler handle);

  shard_pointer self_;
  environment_ptr env_;
  directory::directory_actor directory_;
  voter_notices notices_;
  peer_actor transport_;
  caf::actor peer_finder_; ///< The transport, if it reports which peers are reachable
  std::set<std::uint64_t> requested_peers_;
  store_config config_;
  peer_table peers_;
  replica member_;
  raft_tracer tracer_{member_};
  log_queue log_;
  proposal_queue proposals_{member_, config_, [this] { return renewals_.close(); }};
  read_queue reads_{member_, config_, tracer_};
  membership_admin membership_{member_, config_, peers_, proposals_, *env_->fitness(), notices_};
  disk_guard disk_{member_, config_, membership_, env_->fitness(), notices_};
  forwarder forwarder_{member_, config_, peers_, membership_};
  lease_keeper leases_{member_, proposals_, config_.tick};
  snapshot_transfer snapshots_{member_, config_, *env_, peers_};
  tick_timer timer_{member_, config_.tick, [this] { tick(); }};
  history_compactor compactor_{member_, config_, proposals_};
  log_trimmer trimmer_{member_, config_, log_, snapshots_, timer_};
  watch_table watches_;
  renewal_replica renewed_{member_, config_, watches_};
  renewal_leader renewals_{member_, config_, *env_, peers_, disk_, renewed_};
  history_recorder histories_{member_, config_, *env_, proposals_};
  memory_reporter memory_;
  bool catch_up_scheduled_ = false;
  std::int64_t leaderless_ticks_ = 0;
};

} // namespace troupe::actors::store
