#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Counts the host failures that the cluster tolerates, and decides which planned operations must wait.
namespace troupe::policies::joining {

/// Starts the message of a 503 response to an operation that has changed nothing, and that the client should repeat.
inline constexpr std::string_view store_wait_prefix = "waiting for the store: ";

enum class replica_condition : std::uint8_t { ready, catching_up, impaired, unreachable };

struct surveyed_replica {
  std::uint64_t node = 0;
  std::string name{};
  replica_condition condition = replica_condition::ready;
  bool voter = false;
  bool stays = true;     ///< The shard is placed on this node, and the node is not leaving.
  bool is_member = true; ///< False until the leader has added it
};

struct surveyed_shard {
  std::uint32_t id = 0;
  std::vector<surveyed_replica> replicas{}; ///< Empty if no leader responds
  std::size_t voters = 0;                   ///< Includes the members that a repair is replacing.
};

/// Returns why the node must keep its vote for now, or an empty string. An unreachable node never has to.
[[nodiscard]] std::string vote_release_blocker(const surveyed_shard& shard, std::uint64_t node,
                                               std::uint32_t wanted_voters);
/// Returns why a restart of the node would cost a replicated shard its quorum, or an empty string.
[[nodiscard]] std::string voter_restart_blocker(const surveyed_shard& shard, std::uint64_t node);

/// Returns the response to `GET store/tolerance`. `api_servers` counts those that are reachable and not impaired.
/// `candidates` counts such hosts for each elected component that the cluster runs.
[[nodiscard]] api::json::object describe_tolerance(std::span<const surveyed_shard> shards, std::size_t api_servers,
                                                   const std::map<std::string_view, std::size_t>& candidates = {});

} // namespace troupe::policies::joining
