#include "policies/diagnostics/inspector/store.hpp"
#include "policies/store/interface/repair.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <tuple>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

std::string role_of(const json::value& s) {
  if (api::bool_at(s, {"leading"})) return "leader";
  auto self = api::int_at(s, {"self"});
  if (auto* members = api::array_at(s, {"members"}))
    for (auto& m : *members)
      if (api::int_at(m, {"id"}) == self) return api::bool_at(m, {"voter"}) ? "voter" : "learner";
  return "learner";
}

std::vector<std::string> missing_replicas(const json::value& s, const std::map<std::int64_t, std::string>& names) {
  std::vector<cluster::group_member> members;
  cluster::node_ids hosts;
  for (const auto& each : api::list_at(s, {"members"})) {
    members.push_back(
        {.id = static_cast<std::uint64_t>(api::int_at(each, {"id"})), .alive = api::bool_at(each, {"alive"})});
    hosts.insert(cluster::node_of(members.back().id));
  }
  std::vector<std::string> out;
  for (const auto node : cluster::hosts_without_replica(members, hosts)) {
    const auto name = names.find(static_cast<std::int64_t>(node));
    out.push_back(name == names.end() ? fmt::format("node {}", node) : name->second);
  }
  return out;
}

shard_member read(const json::value& s, const std::map<std::int64_t, std::string>& names) {
  shard_member m;
  m.shard = static_cast<std::uint32_t>(api::int_at(s, {"shard"}));
  m.role = role_of(s);
  if (auto leader = names.find(api::int_at(s, {"leader"})); leader != names.end()) m.leader = leader->second;
  m.term = api::int_at(s, {"term"});
  m.revision = api::int_at(s, {"revision"});
  m.compact_revision = api::int_at(s, {"compactRevision"});
  m.commit_index = api::int_at(s, {"commitIndex"});
  m.applied_index = api::int_at(s, {"appliedIndex"});
  m.last_index = api::int_at(s, {"lastIndex"});
  m.snapshot_index = std::max<std::int64_t>(0, api::int_at(s, {"snapshotIndex"}));
  m.database_bytes = api::int_at(s, {"databaseBytes"});
  m.watches = api::int_at(s, {"watches"});
  m.leases = api::int_at(s, {"leases"});
  m.waiting = api::int_at(s, {"waiting"});
  m.failed = api::bool_at(s, {"failed"});
  m.scrubbed_at = api::string_at(s, {"scrubbedAt"});
  if (m.role == "leader") m.missing = missing_replicas(s, names);
  m.in_memory = api::bool_at(s, {"volatile"});
  auto sync = [&](std::string_view what) { return std::max<std::int64_t>(0, api::int_at(s, {"syncs", what})); };
  m.syncs = {sync("count"),   sync("p50Ns"),      sync("p99Ns"), sync("worstNs"),
             sync("entries"), sync("entriesMax"), sync("bytes")};
  return m;
}

} // namespace

std::vector<shard_member> members_of(const json::object& answer) {
  std::vector<shard_member> out;
  auto* nodes = api::array_at(answer, {"nodes"});
  if (!nodes) return out;
  std::map<std::int64_t, std::string> names;
  for (auto& n : *nodes) names[api::int_at(n, {"node"})] = api::string_at(n, {"name"});
  for (auto& n : *nodes) {
    std::string name(api::string_at(n, {"name"})), error(api::string_at(n, {"error"}));
    if (!error.empty() && error != no_store) out.push_back({.node = name, .error = error});
    if (auto* shards = api::array_at(n, {"shards"}))
      for (auto& s : *shards) {
        out.push_back(read(s, names));
        out.back().node = name;
      }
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
  return {{"shard", m.shard},
          {"node", m.node},
          {"role", m.role},
          {"leader", m.leader},
          {"term", m.term},
          {"revision", m.revision},
          {"compactRevision", m.compact_revision},
          {"commitIndex", m.commit_index},
          {"appliedIndex", m.applied_index},
          {"lastIndex", m.last_index},
          {"snapshotIndex", m.snapshot_index},
          {"lag", m.lag},
          {"databaseBytes", m.database_bytes},
          {"watches", m.watches},
          {"leases", m.leases},
          {"waiting", m.waiting},
          {"failed", m.failed},
          {"volatile", m.in_memory},
          {"scrubbedAt", m.scrubbed_at},
          {"syncs", json::object{{"count", m.syncs.count},
                                 {"p50Ns", m.syncs.p50_ns},
                                 {"p99Ns", m.syncs.p99_ns},
                                 {"worstNs", m.syncs.worst_ns},
                                 {"entries", m.syncs.entries},
                                 {"entriesMax", m.syncs.entries_max},
                                 {"bytes", m.syncs.bytes}}}};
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
