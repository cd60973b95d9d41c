#pragma once
#include "actors/store/member/asker.hpp"
#include "actors/store/member/queries.hpp"
#include "actors/store/member/raft_tracer.hpp"

namespace troupe::actors::store {

/// Serves reads. A linearizable read waits for the leader's commit index (ReadIndex), and then until this member has
/// applied that index.
class read_queue {
public:
  read_queue(replica& member, const store_config& config, raft_tracer& tracer)
      : member_(member), config_(config), tracer_(tracer) {}

  caf::result<mvcc::revision> read_revision();
  /// For a caller on another host, a request with a limit may return fewer keys, so that they fit into a frame.
  void read_range(const shared<mvcc::range_request>& request, asker caller, bool is_remote = false);

  /// Sends one ReadIndex request for all reads that arrived since the last turn.
  void request_index();
  /// Takes Raft's results, and responds to the reads whose index is applied, unless the member lacks renewals.
  void serve(const std::vector<raft::read_result>& results, bool is_stale);
  /// Queues reads again whose ReadIndex request is at least this old, because the request may have been lost.
  void retry(std::chrono::nanoseconds age = {});
  void expire();
  /// Fails the reads that wait for entries which this member cannot store.
  void fail_unapplied();
  void stop();

private:
  struct read {
    asker caller;
    shared<mvcc::range_request> request; ///< Null if the caller wants only the revision.
    std::chrono::nanoseconds since;
    bool is_remote_page = false;                       ///< The response must fit into a frame of a link.
    tracing::category wait = tracing::category::queue; ///< What delays the entries that it waits for
  };
  struct index_request {
    std::vector<read> reads;
    std::chrono::nanoseconds since;
  };
  [[nodiscard]] tracing::category delay_of(raft::log_index index) const;
  void respond(const read& pending);
  void retry_or_fail(read& pending, const caf::error& error);

  replica& member_;
  const store_config& config_;
  raft_tracer& tracer_;
  range_reader ranges_{member_, config_};
  std::vector<read> queued_;
  std::map<raft::read_id, index_request> requested_;
  std::multimap<raft::log_index, read> unapplied_;
  raft::read_id last_id_ = 0;
};

} // namespace troupe::actors::store
