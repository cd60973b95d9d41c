#pragma once
#include "storage/mvcc/placement.hpp"
#include "storage/raft/messages.hpp"
#include <vector>

// The store's keys in the cause table. They are the same on all hosts, so a link can send causes with their message.
namespace troupe::actors::store {

/// The key of the write that produced an event.
[[nodiscard]] std::uint64_t event_key(const storage::mvcc::event& change);

/// The key of the traces that a message advances, for example by acknowledging or committing their entries.
/// `receiver` is the ID of the member's actor, which distinguishes the shards.
[[nodiscard]] std::uint64_t progress_key(std::uint64_t receiver, const storage::raft::envelope& message);
/// The key of the write behind one entry of an append request.
[[nodiscard]] std::uint64_t entry_key(std::uint64_t receiver, const storage::raft::envelope& message,
                                      storage::raft::log_index index);
/// All keys of a message.
[[nodiscard]] std::vector<std::uint64_t> cause_keys(std::uint64_t receiver, const storage::raft::envelope& message);

} // namespace troupe::actors::store
