#include "policies/diagnostics/inspector/store.hpp"
#include "policies/api/json_fields.hpp"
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

constexpr auto log_sync_fields = [](auto& syncs, auto field) {
  field.count("count", syncs.count);
  field.count("p50Ns", syncs.p50_ns);
  field.count("p99Ns", syncs.p99_ns);
  field.count("worstNs", syncs.worst_ns);
  field.count("entries", syncs.entries);
  field.count("entriesMax", syncs.entries_max);
  field.count("bytes", syncs.bytes);
};

constexpr auto shard_member_fields = [](auto& member, auto field) {
  field("shard", member.shard);
  field.write_only("node", member.node);
  field.write_only("role", member.role);
  field.write_only("leader", member.leader);
  field("term", member.term);
  field("revision", member.revision);
  field("compactRevision", member.compact_revision);
  field("commitIndex", member.commit_index);
  field("appliedIndex", member.applied_index);
  field("lastIndex", member.last_index);
  field.count("snapshotIndex", member.snapshot_index);
  field.write_only("lag", member.lag);
  field("databaseBytes", member.database_bytes);
  field("watches", member.watches);
  field("leases", member.leases);
  field("waiting", member.waiting);
  field("failed", member.failed);
  field("volatile", member.in_memory);
  field("scrubbedAt", member.scrubbed_at);
  field.nested("syncs", member.syncs, log_sync_fields);
};

shard_member read(const json::value& s, const std::map<std::int64_t, std::string>& names) {
  auto m = api::decode_fields<shard_member>(s, shard_member_fields);
  m.role = role_of(s);
  if (auto leader = names.find(api::int_at(s, {"leader"})); leader != names.end()) m.leader = leader->second;
  if (m.role == "leader") m.missing = missing_replicas(s, names);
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
    if (const auto code = peer_error_in(n); !error.empty() && code != peer_error::no_store)
      out.push_back({.node = name, .error = error, .error_code = code});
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
