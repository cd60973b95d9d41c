#include "policies/cluster/join/tolerance.hpp"
#include "policies/store/interface/autopilot.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::joining {

namespace {

std::string_view replica_condition_text(const surveyed_replica& replica) {
  constexpr std::array<std::string_view, 4> names{"ready", "catching up", "impaired", "unreachable"};
  return names.at(static_cast<std::size_t>(replica.condition));
}

bool is_working_voter(const surveyed_replica& replica) {
  return replica.voter && replica.condition == replica_condition::ready;
}

std::size_t failures_tolerated_by(const surveyed_shard& shard) {
  const auto working = std::ranges::count_if(shard.replicas, is_working_voter);
  return cluster::spare_voters(shard.voters, static_cast<std::size_t>(working));
}

std::string describe_needed_voter(const surveyed_shard& shard, const surveyed_replica& needed,
                                  const surveyed_replica& awaited) {
  auto out = fmt::format("shard {} needs the vote of {} while {} is {}", shard.id, needed.name, awaited.name,
                         replica_condition_text(awaited));
  if (awaited.condition != replica_condition::catching_up)
    out += fmt::format("; repair {0}, or run 'troupe component remove store --from {0}'", awaited.name);
  return out;
}

} // namespace

std::string vote_release_blocker(const surveyed_shard& shard, std::uint64_t node, std::uint32_t wanted_voters) {
  const auto own = std::ranges::find(shard.replicas, node, &surveyed_replica::node);
  if (own == shard.replicas.end() || !own->voter || own->condition == replica_condition::unreachable) return {};
  std::size_t staying = 0, ready = 0;
  const surveyed_replica* awaited = nullptr;
  for (const auto& other : shard.replicas) {
    if (other.node == node || !other.stays) continue;
    ++staying;
    if (other.condition == replica_condition::ready)
      ++ready;
    else if (!awaited || other.condition < awaited->condition)
      awaited = &other;
  }
  const auto possible = cluster::voters_at_rest(ready, wanted_voters);
  if (!awaited || possible >= std::min(shard.voters, cluster::voters_at_rest(staying, wanted_voters))) return {};
  // A copy ends by itself, so it is worth the wait even if the shard tolerates no failure now.
  const bool is_copying = !awaited->voter && awaited->condition == replica_condition::catching_up;
  if (!is_copying && possible / 2 >= failures_tolerated_by(shard)) return {};
  return describe_needed_voter(shard, *own, *awaited);
}

std::string voter_restart_blocker(const surveyed_shard& shard, std::uint64_t node) {
  const auto own = std::ranges::find(shard.replicas, node, &surveyed_replica::node);
  if (own == shard.replicas.end() || !is_working_voter(*own)) return {};
  if (shard.voters == 1 || failures_tolerated_by(shard) > 0) return {};
  for (const auto& other : shard.replicas)
    if (other.condition != replica_condition::ready) return describe_needed_voter(shard, *own, other);
  return {};
}

api::json::object describe_tolerance(std::span<const surveyed_shard> shards, std::size_t api_servers,
                                     const std::map<std::string_view, std::size_t>& candidates) {
  auto tolerated = std::max<std::size_t>(api_servers, 1) - 1;
  auto limit = fmt::format("working API servers: {}", api_servers);
  for (const auto& [name, hosts] : candidates) {
    const auto spare = std::max<std::size_t>(hosts, 1) - 1;
    if (spare >= tolerated) continue;
    tolerated = spare;
    limit = fmt::format("working hosts with {}: {}", name, hosts);
  }
  api::json::array unready;
  for (const auto& shard : shards) {
    if (const auto own = failures_tolerated_by(shard); own < tolerated || (own == tolerated && shard.id == 0)) {
      tolerated = own;
      limit = fmt::format("working voters of shard {}: {} of {}", shard.id,
                          std::ranges::count_if(shard.replicas, is_working_voter), shard.voters);
      if (shard.replicas.empty()) limit = fmt::format("shard {} has no leader", shard.id);
    }
    for (const auto& each : shard.replicas)
      if (each.condition != replica_condition::ready)
        unready.push_back(api::json::object{
            {"shard", shard.id}, {"name", each.name}, {"voter", each.voter}, {"state", replica_condition_text(each)}});
  }
  const bool has_leaders = std::ranges::none_of(shards, [](const auto& shard) { return shard.replicas.empty(); });
  return {
      {"toleratedFailures", tolerated}, {"limit", limit}, {"hasLeaders", has_leaders}, {"unready", std::move(unready)}};
}

} // namespace troupe::policies::joining
