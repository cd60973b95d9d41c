#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/role.hpp"
#include "actors/store/interface/backup.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/peer.hpp"

namespace troupe::actors::store {

/// Everything that a member of a shard offers to other components.
using replica_actor = store_actor::extend_with<member_actor>::extend_with<backup_source_actor>;

/// Sends requests to one shard. `store_actor` documents the guarantees and errors.
class client : public basic_client<store_actor> {
public:
  using basic_client::basic_client;

  auto txn(mvcc::txn_request transaction) const { return request(write_atom::value, share(std::move(transaction))); }
  auto range(mvcc::range_request query) const { return request(list_atom::value, share(std::move(query))); }
  auto committed_revision() const { return request(read_atom::value); }
  auto execute(command_request command) const { return request(call_atom::value, share(std::move(command))); }
  auto status() const { return request(status_atom::value); }

  /// The caller must handle the messages of `subscriber_actor`.
  auto watch(watch_request query) const {
    return request(watch_atom::value, share(std::move(query)), caf::actor_cast<subscriber_actor>(caller()));
  }
  void cancel(std::uint64_t id) const { send(cancel_atom::value, id); }
  void grant(std::uint64_t id, std::uint32_t batches) const { send(credit_atom::value, id, batches); }
};

/// Sends a command that the member must not pass on to its leader.
class member_client : public basic_client<member_actor> {
public:
  using basic_client::basic_client;
  auto execute(command_request command) const { return request(forward_atom::value, share(std::move(command))); }
};

} // namespace troupe::actors::store

namespace troupe::actors::roles {
/// The member of a shard that serves this host. It may run on another host.
inline auto store_shard(std::uint32_t shard) {
  return typed_role<store::replica_actor>("store/" + std::to_string(shard));
}
/// A member of a durable shard has this role with its node's ID, and also with its Raft ID if that differs.
inline auto store_member(std::uint32_t shard, std::uint64_t node) {
  return typed_role<store::replica_actor>("store/" + std::to_string(shard) + "/member/" + std::to_string(node));
}
} // namespace troupe::actors::roles
