#pragma once
#include "actors/apiserver/handlers/read.hpp"
#include "actors/apiserver/handlers/services.hpp"
#include "actors/apiserver/handlers/term_fence.hpp"

namespace troupe::actors::apiserver {

/// Sends the transaction that ends every write, and restarts the operation after a conflict.
class committer {
public:
  using on_written = std::function<void(std::int64_t revision)>;

  committer(worker_env& env, const store_client& stores, cache_client& caches, object_reader& reader,
            admission_view& view, address_allocator& addresses)
      : env_(env), stores_(stores), caches_(caches), reader_(reader), view_(view), addresses_(addresses),
        fence_(env, stores, caches) {}

  /// Writes the intent and the operation's side writes. Side writes to another shard go first. If the main write then
  /// fails, their controller corrects them.
  void commit(const operation_ptr& op, write_intent intent, on_written then);
  /// Serves a new leader's request to fence earlier terms.
  void fence_earlier_terms(const operation_ptr& op);

private:
  struct commitment;
  using commitment_ptr = std::shared_ptr<commitment>;

  void attempt(const commitment_ptr& c);
  void write_other_shard(const commitment_ptr& c, std::size_t side);
  void on_success(const commitment_ptr& c, std::int64_t revision);
  void on_error(const commitment_ptr& c, const caf::error& e);
  void on_failure(const commitment_ptr& c, const store::mvcc::txn_response& done);
  [[nodiscard]] bool obtain_term_condition(const commitment_ptr& c, std::uint32_t shard);
  void on_term_conflict(const commitment_ptr& c);
  [[nodiscard]] on_written after_fencing(const operation& op, const std::string& lease, on_written then);
  void retry(const operation_ptr& op, int conflicts, const callback& again);
  void restart(const operation_ptr& op, int conflicts);
  void on_side_conflict(const operation_ptr& op);
  task<> reload_quotas(operation_ptr op);
  void on_namespace_conflict(const operation_ptr& op);
  void on_definition_conflict(const operation_ptr& op);
  void confirm_namespace(const commitment_ptr& c, std::int64_t revision);
  void cache_side_write(side_write& side, std::int64_t revision);
  std::optional<store::mvcc::compare> same_definition(const operation& op, const write_intent& intent);
  void await_definitions(std::int64_t revision, const callback& then,
                         caf::timespan backoff = std::chrono::microseconds(250));

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  object_reader& reader_;
  admission_view& view_;
  address_allocator& addresses_;
  term_fence fence_;
};

} // namespace troupe::actors::apiserver
