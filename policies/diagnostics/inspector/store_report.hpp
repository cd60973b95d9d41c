#pragma once
#include "policies/diagnostics/inspector/node_result.hpp"

/// What a node reports about its members of the store. `members_of` combines the reports of all nodes.
namespace troupe::policies::inspection {

/// A member of a Raft group, as the reporting member knows it.
struct raft_peer_report {
  std::uint64_t id = 0;
  bool voter = false;
  std::uint64_t match = 0;
  bool alive = false;

  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("voter", self.voter);
    field("match", self.match);
    field("alive", self.alive);
  }
};

struct replica_report {
  std::uint64_t member_id = 0;
  std::uint64_t leader_node = 0; ///< 0 if the member knows no leader
  bool leading = false;
  std::int64_t term = 0, revision = 0, compact_revision = 0;
  std::int64_t commit_index = 0, applied_index = 0, last_index = 0, snapshot_index = 0;
  std::int64_t database_bytes = 0, watches = 0, leases = 0, waiting = 0;
  bool failed = false;
  bool changing = false; ///< A change of the group's members is in progress.
  std::vector<raft_peer_report> members{};

  static void fields(auto& self, auto field) {
    field("self", self.member_id);
    field("leader", self.leader_node);
    field("leading", self.leading);
    field("term", self.term);
    field("revision", self.revision);
    field("compactRevision", self.compact_revision);
    field("commitIndex", self.commit_index);
    field("appliedIndex", self.applied_index);
    field("lastIndex", self.last_index);
    field.count("snapshotIndex", self.snapshot_index);
    field("databaseBytes", self.database_bytes);
    field("watches", self.watches);
    field("leases", self.leases);
    field("waiting", self.waiting);
    field("failed", self.failed);
    field("changing", self.changing);
    field("members", self.members);
  }
};

/// The syncs of a member's log since its process started.
struct log_sync_report {
  std::int64_t count = 0, p50_ns = 0, p99_ns = 0, worst_ns = 0;
  std::int64_t entries = 0, bytes = 0;
  std::int64_t entries_max = 0; ///< The most entries that one sync has made durable

  static void fields(auto& self, auto field) {
    field.count("count", self.count);
    field.count("p50Ns", self.p50_ns);
    field.count("p99Ns", self.p99_ns);
    field.count("worstNs", self.worst_ns);
    field.count("entries", self.entries);
    field.count("entriesMax", self.entries_max);
    field.count("bytes", self.bytes);
  }
};

struct shard_report {
  std::uint32_t shard = 0;
  replica_report replica{};
  std::optional<std::vector<std::string>> types{}; ///< Unset, like `in_memory`, if the shard map is unavailable
  std::optional<bool> in_memory{};
  std::optional<log_sync_report> syncs{};
  std::string scrubbed_at{}; ///< When the last clean scrub ended, or empty

  static void fields(auto& self, auto field) {
    field("shard", self.shard);
    replica_report::fields(self.replica, field);
    field("types", self.types);
    field("volatile", self.in_memory);
    field("syncs", self.syncs);
    field.omit_empty("scrubbedAt", self.scrubbed_at);
  }
};

/// A node's report for a `store_query`.
struct store_report {
  std::string error{}; ///< The reason why only shard 0 is listed
  std::vector<shard_report> shards{};

  static void fields(auto& self, auto field) {
    field.omit_empty("error", self.error);
    field("shards", self.shards);
  }
};

} // namespace troupe::policies::inspection
