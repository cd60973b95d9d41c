#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/store/etcd/keyspace.hpp"
#include "actors/store/etcd/messages.hpp"
#include "actors/store/etcd/responses.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/member/groups.hpp"
#include "net/etcd/space_quota.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::etcd {

struct worker_config {
  std::uint64_t cluster_id = 1, member_id = 1;
  std::string name = "default";
  std::vector<std::string> client_urls;
  /// The store belongs to a cluster: its members are nodes, which tell their names and addresses themselves, and
  /// `member_id` is the id of this node. False: it is its only member, which is told of by the fields above.
  bool clustered = false;
  keyspace keys;                              ///< of the clients
  int operations_max = 128;                   ///< of a transaction
  std::size_t request_bytes_max = 1536 << 10; ///< also the size of a watch fragment
  /// Shared by all workers of the store; never null.
  std::shared_ptr<net::etcd::space_quota> quota = std::make_shared<net::etcd::space_quota>(0);
  std::chrono::milliseconds request_timeout{7000};
  std::chrono::milliseconds progress_interval{600'000}; ///< quiet watches that want it are told the revision
};

class worker;

struct worker_state {
  static inline const char* name = "etcd_worker";
  worker_state();
  ~worker_state();
  std::unique_ptr<worker> core;
};

/// Ends with the store.
worker_actor::behavior_type etcd_worker(stateful<worker_state, worker_actor::base>* self,
                                        store::local_store_actor store, environment_ptr environment,
                                        worker_config config);

/// Translates calls and asks the store.
class worker {
public:
  using pointer = stateful<worker_state, worker_actor::base>*;
  worker(pointer self, store::local_store_actor store, environment_ptr environment, worker_config config);

  void take(const incoming& m);
  void take(const arrived& m);
  void open(const opened& m);
  void tick();
  [[nodiscard]] api::json::object describe() const;

private:
  void handle(const net::etcd::range_call& c);
  void handle(const net::etcd::put_call& c);
  void handle(const net::etcd::delete_range_call& c);
  void handle(const net::etcd::txn_call& c);
  void handle(const net::etcd::compact_call& c);
  void handle(const net::etcd::lease_grant_call& c);
  void handle(const net::etcd::lease_revoke_call& c);
  void handle(const net::etcd::lease_time_to_live_call& c);
  void handle(const net::etcd::lease_leases_call& c);
  void handle(const net::etcd::member_list_call& c);
  void handle(const net::etcd::alarm_call& c);
  void handle(const net::etcd::status_call& c);
  void handle(const net::etcd::defragment_call& c);
  void handle(const net::etcd::hash_call& c);
  void handle(const net::etcd::hash_kv_call& c);
  void handle(const net::etcd::move_leader_call& c);

  task<> list_members(net::etcd::member_list_call c);
  task<> move_leader(net::etcd::move_leader_call c);

  /// Requests of this client time out no later than the call does.
  template <class Call> [[nodiscard]] store::client store_for(const Call& c) const;
  template <class Call> void change(const Call& c);
  /// Sends what was gathered to the store.
  void flush();
  template <class Group> void ask(Group& group, std::vector<net::etcd::any_call>& calls);
  void answered(const net::etcd::any_call& c, const caf::message& answer);
  template <class Call, class Fill> void command(const Call& c, store::command_request r, Fill fill);
  /// Takes the size of the store down; whether it has become too large is known afterwards.
  void measured(const store::store_status& s);
  /// Header and end.
  template <class Call> void finish(const Call& c, mvcc::revision at);

  pointer self_;
  store::local_store_actor store_;
  environment_ptr environment_;
  worker_config config_;
  identity who_;
  store::write_group writes_; ///< gathered for one message to the store
  store::read_group reads_;
  std::vector<net::etcd::any_call> writers_, readers_; ///< whose requests these are
};

} // namespace troupe::actors::etcd
