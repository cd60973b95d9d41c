#pragma once
#include "actors/cluster/join/context.hpp"
#include <optional>

namespace troupe::actors::join {

/// Makes one operation wait for the store's members to change. Each step returns true if the operation may continue,
/// and false if it must read the registry and call the step again. After a timeout, it rejects the operation.
class store_handover {
public:
  store_handover(const registrar_context& context, registry_session& session) : context_(context), session_(session) {}

  /// Moves the node's votes in all shards to other nodes. Afterwards the caller must commit the node's record with
  /// `leaving = 0`. `stays` means that the node gives up only the store.
  task<bool> release(const registry::entry<policies::cluster::node_record>& node, const registry& all, bool stays);
  /// Waits until no shard has the node as a member. A node that gets the store back starts empty, but a leader that
  /// still has it as a member would expect its old log.
  task<bool> await_former_member(const policies::cluster::node_record& node);
  enum class absence : std::uint8_t { restart, permanent };
  /// Waits until the other replicas can cover the node's absence. It rejects the operation after a few seconds, so that
  /// the client can show the reason and repeat the request.
  task<bool> await_replicas(std::uint64_t node, const registry& all, absence kind);

private:
  /// The first call starts the timeout.
  caf::timespan time_left();
  task<> wait_for_next_poll();

  const registrar_context& context_;
  registry_session& session_;
  std::optional<caf::actor_clock::time_point> deadline_, replicas_deadline_;
  bool requested_leadership_ = false;
};

} // namespace troupe::actors::join
