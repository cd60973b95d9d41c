#pragma once
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/framework/peer_error.hpp"

namespace troupe::policies::inspection {

/// A node's member of a shard of the store.
struct shard_member {
  std::uint32_t shard = 0;
  std::string node, role; ///< role: "leader", "voter" or "learner"
  std::string leader;     ///< name of the node that leads, as this one knows it
  std::int64_t term = 0, revision = 0, compact_revision = 0;
  std::int64_t commit_index = 0, applied_index = 0, last_index = 0;
  std::int64_t snapshot_index = 0; ///< the state up to here is durable without the log
  std::int64_t lag = 0;   ///< entries that the leader has committed and this one has not applied
  std::int64_t database_bytes = 0, watches = 0, leases = 0, waiting = 0;
  struct {
    std::int64_t count = 0, p50_ns = 0, p99_ns = 0, worst_ns = 0;
    std::int64_t entries = 0, entries_max = 0, bytes = 0; ///< made durable; the most by one sync
  } syncs;                ///< of its log, since its process has started
  bool failed = false;
  bool in_memory = false; ///< the shard is volatile
  std::string error;      ///< why there is nothing else; workers have no store and are left out
  std::string scrubbed_at{}; ///< When the last clean scrub ended, or empty
  peer_error error_code = peer_error::other;
  std::vector<std::string> missing{}; ///< Known to the leader: the nodes whose replica does not work
};

/// From what the inspectors say, `{"nodes": [{"node", "name", "shards": […]}]}`; by shard and node.
[[nodiscard]] std::vector<shard_member> members_of(const api::json::object& answer);

[[nodiscard]] api::json::object document(const shard_member& m);
[[nodiscard]] cells store_table(const std::vector<shard_member>& members);

} // namespace troupe::policies::inspection
