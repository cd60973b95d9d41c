#include "policies/diagnostics/inspector/store.hpp"
#include "policies/diagnostics/inspector/store_report.hpp"
#include "policies/store/interface/repair.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <tuple>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

using node_names = std::map<std::uint64_t, std::string>;

std::string role_of(const replica_report& replica) {
  if (replica.leading) return "leader";
  const auto own = std::ranges::find(replica.members, replica.member_id, &raft_peer_report::id);
  return own != replica.members.end() && own->voter ? "voter" : "learner";
}

std::vector<std::string> missing_replicas(const replica_report& leader, const node_names& names) {
  std::vector<cluster::group_member> members;
  cluster::node_ids hosts;
  for (const auto& each : leader.members) {
    members.push_back({.id = each.id, .alive = each.alive});
    hosts.insert(cluster::node_of(each.id));
  }
  std::vector<std::string> out;
  for (const auto node : cluster::hosts_without_replica(members, hosts)) {
    const auto name = names.find(node);
    out.push_back(name == names.end() ? fmt::format("node {}", node) : name->second);
  }
  return out;
}

/// The output of `troupe inspect store -o json`, which is never read.
constexpr auto shard_member_fields = [](auto& member, auto field) {
  field("shard", member.shard);
  field("node", member.node);
  field("role", member.role);
  field("leader", member.leader);
  field("term", member.term);
  field("revision", member.revision);
  field("compactRevision", member.compact_revision);
  field("commitIndex", member.commit_index);
  field("appliedIndex", member.applied_index);
  field("lastIndex", member.last_index);
  field("snapshotIndex", member.snapshot_index);
  field("lag", member.lag);
  field("databaseBytes", member.database_bytes);
  field("watches", member.watches);
  field("leases", member.leases);
  field("waiting", member.waiting);
  field("failed", member.failed);
  field("volatile", member.in_memory);
  field("scrubbedAt", member.scrubbed_at);
  field.nested("syncs", member.syncs, [](auto& syncs, auto nested) { log_sync_report::fields(syncs, nested); });
};

shard_member member_from_report(const std::string& node, const shard_report& report, const node_names& names) {
  const auto& replica = report.replica;
  const auto syncs = report.syncs.value_or(log_sync_report());
  const auto leader = names.find(replica.leader_node);
  return {.shard = report.shard,
          .node = node,
          .role = role_of(replica),
          .leader = leader == names.end() ? "" : leader->second,
          .term = replica.term,
          .revision = replica.revision,
          .compact_revision = replica.compact_revision,
          .commit_index = replica.commit_index,
          .applied_index = replica.applied_index,
          .last_index = replica.last_index,
          .snapshot_index = replica.snapshot_index,
          .database_bytes = replica.database_bytes,
          .watches = replica.watches,
          .leases = replica.leases,
          .waiting = replica.waiting,
          .syncs = {syncs.count, syncs.p50_ns, syncs.p99_ns, syncs.worst_ns, syncs.entries, syncs.entries_max,
                    syncs.bytes},
          .failed = replica.failed,
          .in_memory = report.in_memory.value_or(false),
          .scrubbed_at = report.scrubbed_at,
          .missing = replica.leading ? missing_replicas(replica, names) : std::vector<std::string>()};
}

} // namespace

std::vector<shard_member> members_of(const json::object& answer) {
  const auto results = decode_nodes<store_report>(answer);
  node_names names;
  for (const auto& node : results) names[node.node] = node.name;
  std::vector<shard_member> out;
  for (const auto& node : results) {
    if (!node.error.empty() && node.error_code != peer_error::no_store)
      out.push_back({.node = node.name, .error = node.error, .error_code = node.error_code});
    for (const auto& shard : node.report.shards) out.push_back(member_from_report(node.name, shard, names));
  }
  std::map<std::uint32_t, std::int64_t> committed;
  for (auto& m : out) committed[m.shard] = std::max(committed[m.shard], m.commit_index);
  for (auto& m : out)
    if (m.error.empty()) m.lag = committed[m.shard] - m.applied_index;
  std::sort(out.begin(), out.end(),
            [](auto& a, auto& b) { return std::tie(a.shard, a.node) < std::tie(b.shard, b.node); });
  return out;
}

json::object document(const shard_member& m) {
  if (!m.error.empty()) return {{"node", m.node}, {"error", m.error}};
  return api::encode_fields(m, shard_member_fields);
}

namespace {

std::string state_of(const shard_member& m) {
  std::string state = m.failed ? "its disk failed" : m.leader.empty() ? "no leader" : "ok";
  return m.in_memory ? state + ", volatile" : state;
}

/// Median, 99th percentile and worst of the syncs, and how many entries one makes durable: in the mean and at most.
std::vector<std::string> sync_cells(const shard_member& m) {
  if (m.syncs.count == 0) return {"-", "-", "-", "-"};
  auto ns = [](std::int64_t n) { return short_duration(static_cast<std::uint64_t>(n)); };
  auto mean = static_cast<double>(m.syncs.entries) / static_cast<double>(m.syncs.count);
  return {ns(m.syncs.p50_ns), ns(m.syncs.p99_ns), ns(m.syncs.worst_ns),
          fmt::format("{:.1f}/{}", mean, m.syncs.entries_max)};
}

} // namespace

cells store_table(const std::vector<shard_member>& members) {
  cells out{{"SHARD", "NODE", "ROLE", "LEADER", "TERM", "REVISION", "COMMIT", "APPLIED", "LOG", "SNAPSHOT",
             "LAG", "SIZE", "WATCHES", "LEASES", "SYNC-P50", "SYNC-P99", "WORST", "BATCH", "SCRUBBED", "STATE"}};
  for (auto& m : members) {
    if (!m.error.empty()) {
      auto& row = out.emplace_back(out.front().size(), "-");
      row[1] = m.node;
      row.back() = m.error;
      continue;
    }
    auto size = static_cast<std::uint64_t>(std::max<std::int64_t>(0, m.database_bytes));
    std::vector<std::string> row{std::to_string(m.shard), m.node, m.role, m.leader.empty() ? "<none>" : m.leader};
    for (auto n : {m.term, m.revision, m.commit_index, m.applied_index, m.last_index, m.snapshot_index, m.lag})
      row.push_back(std::to_string(n));
    row.push_back(short_bytes(size));
    for (auto n : {m.watches, m.leases}) row.push_back(std::to_string(n));
    for (auto& cell : sync_cells(m)) row.push_back(std::move(cell));
    row.push_back(m.scrubbed_at.empty() ? "-" : m.scrubbed_at);
    row.push_back(state_of(m));
    out.push_back(std::move(row));
  }
  return out;
}

} // namespace troupe::policies::inspection
