#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

/// The decisions of `troupe upgrade`.
namespace troupe::policies::upgrade {

/// The shard map's key in `build::formats`.
inline constexpr const char* shard_map_name = "shard map";

struct build {
  std::string version;
  std::string sha256; ///< The checksum of the binary, or of the tarball that it came from.
  /// The newest version of each format that this build reads. It also writes that version, except for the shard map,
  /// whose format depends on the features in use.
  std::map<std::string, std::int64_t> formats{};
};

struct node {
  std::string name;
  bool control_plane = false;
  bool leader = false; ///< It leads shard 0.
  bool reachable = true;
  bool supported = true; ///< Its release has `troupe upgrade`.
  bool ready = true;
  bool restarting = false;
  bool tarball = false; ///< It was installed from a tarball.
  build running{};
  std::optional<build> previous{};
  std::string obstacle{};            ///< Why its installation cannot be replaced, if so.
  std::string run_id{};              ///< Changes with each restart.
  std::string failure{};             ///< Why the trial before this run failed, if it did.
  std::int64_t shard_map_format = 0; ///< Of the cluster's shard map now, or 0 if the API server does not report it.
};

[[nodiscard]] api::json::object encode_build(const build& b);
[[nodiscard]] build decode_build(const api::json::object& document);
/// Combines an item of `troupe node list` with the node's response to a status request.
[[nodiscard]] node decode_node(const api::json::object& member, const api::json::object& status);

struct request {
  bool rollback = false;
  std::string sha256{}; ///< Of the file; empty for a rollback.
  bool tarball = false;
  std::set<std::string> names{}; ///< Empty selects all nodes.
};

/// Returns the nodes to restart, in order. An upgrade starts with the control plane and a rollback with the workers,
/// so that no worker is newer than the control plane. The store's leader is the last control-plane node.
[[nodiscard]] error_or<std::vector<node>> plan_rollout(const std::vector<node>& all, const request& wanted);

/// Returns a format that `target` may write on the node and its running build cannot read, or an empty string.
[[nodiscard]] std::string format_preventing_rollback(const node& n, build target);
/// Returns why the node cannot change to `target` in this cluster, or an empty string.
/// A build that does not report its shard map format is assumed to read format 4, unless a ready control-plane node
/// runs it.
[[nodiscard]] std::string incompatibility(const node& n, const build& target, const std::vector<node>& all);

struct store_member {
  std::string node;
  bool has_leader = true;
  std::int64_t lag = 0; ///< The number of committed entries that it has not applied.
};

struct cluster_health {
  std::vector<node> nodes;
  std::vector<store_member> members{}; ///< Of all shards.
  bool shards_changing = false;        ///< A shard is moving, or lacks voters.
  /// By node, the state of a replica that is not ready. An older API server does not report this.
  std::optional<std::map<std::string, std::string>> unready{};
};

/// Returns why the node `next` must not restart now, or an empty string. That node itself need not be ready, because a
/// rollback may be its cure.
[[nodiscard]] std::string restart_blocker(const cluster_health& health, const std::string& next);

} // namespace troupe::policies::upgrade
