#pragma once
#include "storage/mvcc/state.hpp"

namespace troupe::storage::mvcc {

/// Whether the reads, previous values and range comparisons of all branches total less than `bytes_max`. The check
/// stops there. The result depends on the member's files and caches, so it must never decide how an entry is applied.
[[nodiscard]] result<bool> scans_less_than(state& kv, const txn_request& txn, std::uint64_t bytes_max);

} // namespace troupe::storage::mvcc
