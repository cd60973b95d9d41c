#pragma once
#include "actors/store/member/replica.hpp"

/// Queries that do not change a replica.
namespace troupe::actors::store {

/// The caller adds the fields for watches, proposals and membership changes.
[[nodiscard]] store_status status_of(const replica& member);
[[nodiscard]] caf::result<shard_view> view_of(const replica& member, bool installing_snapshot);
[[nodiscard]] command_result checksum_of(const replica& member, const environment& env, const hash_query& query);

} // namespace troupe::actors::store
