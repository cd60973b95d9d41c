#pragma once
#include "actors/apiserver/handlers/read.hpp"
#include "actors/apiserver/handlers/services.hpp"
#include "actors/apiserver/handlers/term_fence.hpp"

namespace troupe::actors::apiserver {

/// Sends the transaction that ends every write, and restarts the operation after a conflict.
class committer {
public:
  committer(worker_env& env, const store_client& stores, cache_client& caches, object_reader& reader,
            admission_view& view, address_allocator& addresses)
      : env_(env), stores_(stores), caches_(caches), reader_(reader), view_(view), addresses_(addresses),
        fence_(env, stores, caches) {}

  /// Writes the intent and the operation's side writes. Side writes to another shard go first. If the main write then
  /// fails, their controller corrects them. Returns the new revision, or nothing if a conflict has restarted or failed
  /// the operation. A dry run writes nothing and returns 0. Throws as `run_task` expects.
  task<std::optional<std::int64_t>> commit(const operation_ptr& op, write_intent& intent);
  /// Returns a committed custom resource as a read would. The storage version may have dropped or added fields.
  task<object_handle> convert_to_request_version(const operation& op, const write_intent& intent,
                                                 std::int64_t revision);
  /// Serves a new leader's request to fence earlier terms.
  task<> fence_earlier_terms(operation_ptr op);

private:
  struct commitment;

  task<> convert_to_storage_version(const operation& op, write_intent& intent);
  [[nodiscard]] caf::error choose_target(commitment& c) const;
  [[nodiscard]] store::mvcc::txn_request next_transaction(commitment& c);
  std::optional<store::mvcc::compare> same_definition(const operation& op, const write_intent& intent);
  void on_success(const commitment& c, std::int64_t revision);
  void cache_side_write(side_write& side, std::int64_t revision);
  task<bool> confirm_namespace(const commitment& c, std::int64_t revision);
  task<> fence_after_write(std::string lease, bool reports);
  task<> await_definitions(std::int64_t revision);
  task<> await_move(const commitment& c, const caf::error& error);
  task<> back_off(const operation& op, int& conflicts);

  // Each of these restarts or fails the operation.
  task<> on_conflict(const commitment& c, const store::mvcc::txn_response& done);
  task<> on_side_conflict(const operation_ptr& op);
  task<> on_namespace_conflict(const operation_ptr& op);
  task<> on_definition_conflict(const operation_ptr& op);

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  object_reader& reader_;
  admission_view& view_;
  address_allocator& addresses_;
  term_fence fence_;
};

} // namespace troupe::actors::apiserver
