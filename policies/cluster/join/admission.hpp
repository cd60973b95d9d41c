#pragma once
#include "policies/api/object.hpp"
#include "policies/api/status.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/cluster/join/token.hpp"
#include "policies/framework/identity.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/framework/queueing/token_bucket.hpp"
#include "policies/text/error.hpp"
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::joining {

/// Where the highest id is stored that a node which joined was given.
inline constexpr std::string_view last_id_key = "/troupe/counters/node";

/// A restore skips this many node IDs, because nodes that joined after the backup have certificates for them.
inline constexpr std::uint64_t ids_skipped_by_restore = 10'000;

/// What a request to join is judged by: the cluster as one read of the store showed it.
struct cluster_view {
  std::vector<cluster::node_record> nodes;
  std::uint64_t last_id = 0;  ///< the highest id ever given
  std::string cluster_cidr;
  std::string program;        ///< version of the control-plane node that judges
  std::int64_t now = 0;       ///< Unix seconds
  std::vector<api::object_ptr> node_objects{}; ///< Stock kubelets have a Node, but no record.
};

/// Whether a token lets its bearer in. Null: there is no such token, or the secret was wrong; the two look the same to
/// a stranger.
[[nodiscard]] api::result<void> check_token(const token_record* token, std::int64_t now);
/// Whether a node with that clock and program fits this cluster.
[[nodiscard]] api::result<void> check_fit(const join_request& request, const cluster_view& cluster);

/// The record of the new node. `known` is the record of a node that has joined with the same key before: it gets the
/// same answer again, since the first one may have been lost. All refusals say what to do.
[[nodiscard]] api::result<cluster::node_record> admit(const join_request& request, const token_record* token,
                                                      const cluster_view& cluster, const cluster::node_record* known);

/// Returns a member's record after its renewal request. A node can change what it disables, but not its components.
[[nodiscard]] api::result<cluster::node_record> renewed_record(cluster::node_record node, const renew_request& request);

/// Returns the record of a node that joined after the restored backup, or the reason why it must join again. It gets
/// only components of the worker role, because its certificate does not prove more.
[[nodiscard]] error_or<cluster::node_record> readmit(const cluster::node_identity& node, const renew_request& request,
                                                     const cluster_view& view);

[[nodiscard]] error_or<> validate_node_name(const std::string& name);

/// The error names the first network flag in `expected` that differs from the cluster's setting.
[[nodiscard]] error_or<> validate_network_flags(const cluster_settings& expected, const cluster_settings& actual);
/// Also rejects a release that would send unencrypted pod traffic in a WireGuard cluster.
[[nodiscard]] error_or<> validate_join_network(const join_request& request, const cluster_settings& actual);

/// An id that no node ever had; `last` is the highest that was given to one that joined.
[[nodiscard]] std::uint64_t next_id(const std::vector<cluster::node_record>& nodes, std::uint64_t last);

/// Returns a free pod CIDR, if there is one. Those of removed nodes are free. The search begins at the lowest, but
/// elsewhere after each restore, because nodes that the backup does not have may return with the next CIDRs.
[[nodiscard]] std::optional<std::string> free_pod_range(const std::string& cluster_cidr,
                                                        const std::vector<cluster::node_record>& nodes,
                                                        std::uint64_t restores = 0);
[[nodiscard]] bool is_free_pod_range(const std::string& pod_cidr, const std::vector<cluster::node_record>& nodes);

/// Whether programs of these versions can be in one cluster: the same major version, and minor versions that follow
/// each other, so that a cluster can be upgraded one node at a time.
enum class fit { good, too_old, too_new, unreadable };
[[nodiscard]] fit version_fit(std::string_view node, std::string_view cluster);

/// Whether a node may be taken out: 404 for one that is not there, 409 for the last one that can hold the store
/// or has a component that the cluster needs.
[[nodiscard]] api::result<cluster::node_record> may_remove(const std::string& name,
                                                           const std::vector<cluster::node_record>& nodes);

/// Slows down those who guess: counts failed joins by address, and all of them together, since addresses may be many.
/// A secret has 128 bits, so this guards the cluster's time and logs, not the secret.
class failure_limit {
public:
  /// Whether this address may try now.
  [[nodiscard]] bool may_try(const std::string& address, queueing::instant now);
  void failed(const std::string& address, queueing::instant now);

private:
  static constexpr double each_per_second = 0.2, each_burst = 10, all_per_second = 5, all_burst = 100;
  static constexpr std::size_t addresses_max = 1024;
  std::map<std::string, queueing::token_bucket> each_;
  queueing::token_bucket all_{all_per_second, all_burst};
};

} // namespace troupe::policies::joining
