#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/join/renewal.hpp"
#include "actors/cluster/join/standing.hpp"
#include "policies/cluster/join/messages.hpp"
#include "policies/cluster/join/token.hpp"
#include "tools/troupe/pki.hpp"
#include <chrono>
#include <optional>
#include <string>
#include <tl/expected.hpp>

/// How a machine becomes a node of a cluster, comes back to it, and keeps its certificate fresh.
namespace troupe::tools {

struct join_options {
  std::string join;                        ///< what `troupe token create` printed
  policies::cluster::component_set components = policies::cluster::worker_components;
  std::optional<std::uint16_t> link_port;  ///< none: the usual one if it is free; 0: any free one
  bool api_port_may_differ = false;        ///< Use another API port if that of the configuration is taken.
  std::chrono::seconds limit{30};          ///< for finding a control-plane node that answers
};

/// Makes `wanted` (as `prepare_node` gives it) a member. What comes back is complete and has been saved: the keys under
/// `<data-dir>/pki`, the nodes in `<data-dir>/roster.json`, and last of all `<data-dir>/cluster.json`, so that a
/// directory without it can join again, and then is the same node. Nothing secret is sent before the other side has
/// proved that it holds the key of the CA that the join string names. Blocks. The error is a sentence with the remedy.
[[nodiscard]] tl::expected<actors::cluster::cluster_config, std::string>
join_cluster(actors::cluster::cluster_config wanted, const join_options& options);

/// To be called when a node starts again, before it does anything else: tells the other API server hosts where it is
/// now and learns where they are (`roster.json`). The error says that this node must not run: it was taken out, its
/// certificate has ended, or its program does not fit. Nobody there to ask is no error. Takes at most `limit`.
/// Returns the settings of the host that responded, which are empty if none did. With `seeks_dual_stack`, it asks
/// until a host has both IP families.
[[nodiscard]] tl::expected<policies::joining::cluster_settings, std::string>
check_in(const actors::cluster::cluster_config& config, std::chrono::milliseconds limit = std::chrono::seconds(3),
         bool seeks_dual_stack = false);

/// Whether the node's certificate and keys are those that its components need.
[[nodiscard]] bool has_credentials_for(const actors::cluster::cluster_config& config);

/// Saves the certificate and the keys that the node's record allows, and the newest records. Only API servers with at
/// least the key version `oldest_keys` respond. Blocks.
[[nodiscard]] tl::expected<void, std::string> fetch_credentials(const actors::cluster::cluster_config& config,
                                                                std::int64_t oldest_keys = 0);

/// Records in the cluster that this node serves with that version of the keys. Blocks.
[[nodiscard]] tl::expected<void, std::string> report_key_version(const actors::cluster::cluster_config& config,
                                                                 const policies::cluster::key_version& version);

/// Whether the record shows that the node supports placement, and has its --disable flag.
[[nodiscard]] bool is_recorded(const actors::cluster::cluster_config& config,
                               const policies::cluster::node_record& record);

/// Asks the other API server hosts whether this node is still a member. Blocks; what they say is authenticated by the
/// cluster's CA. If the node needs a restart for a new placement, this saves the records for the `placement_watch`.
[[nodiscard]] actors::join::standing ask_standing(const actors::cluster::cluster_config& config);

/// Whether the node was away for so long that its certificate has ended. Then it joins again, with a new string and its
/// old directory, and is the same node.
[[nodiscard]] bool must_join_again(const actors::cluster::cluster_config& config);

/// The parts of the actor `renewal` that touch disk and network: `ask`, `keep` and what it starts with. The caller adds
/// `use` and `removed`.
[[nodiscard]] tl::expected<actors::join::renewal_config, std::string>
renewal_of(const actors::cluster::cluster_config& config);

enum class local_certificate : std::uint8_t { server, admin };

/// How an API server host renews a certificate that it signs itself, and saves it in `<data-dir>/pki`. The caller
/// sets `use`.
[[nodiscard]] actors::join::renewal_config local_renewal(const actors::cluster::cluster_config& config, const pki& keys,
                                                         local_certificate which);

} // namespace troupe::tools
