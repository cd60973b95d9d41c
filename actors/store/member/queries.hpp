#pragma once
#include "actors/store/member/asker.hpp"
#include "actors/store/member/replica.hpp"
#include "storage/mvcc/state.hpp"
#include <deque>

/// Queries that do not change a replica.
namespace troupe::actors::store {

/// The caller adds the fields for watches, proposals and membership changes.
[[nodiscard]] store_status status_of(const replica& member);
[[nodiscard]] caf::result<shard_view> view_of(const replica& member, bool installing_snapshot);
[[nodiscard]] command_result checksum_of(const replica& member, const environment& env, const hash_query& query);

/// Reads ranges in bounded steps, with the member's other messages in between. A read that needs several steps waits
/// for the earlier ones, so that only one partial result is in memory.
class range_reader {
public:
  range_reader(replica& member, const store_config& config) : member_(member), config_(config) {}

  void read(const mvcc::range_request& request, const asker& caller);
  void fail_all(const caf::error& reason);

private:
  struct long_read {
    mvcc::range_request request;
    asker caller;
    mvcc::range_progress progress;
    std::chrono::nanoseconds since;
  };
  /// Returns true if the caller has its response.
  bool step(const mvcc::range_request& request, mvcc::range_progress& progress, const asker& caller);
  void resume();

  replica& member_;
  const store_config& config_;
  std::deque<long_read> waiting_;
};

} // namespace troupe::actors::store
