#pragma once
#include "actors/cluster/join/standing.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/text/error.hpp"

/// A member's requests to the registrar. The tasks throw a `command_error`, and `config` must outlive them.
namespace troupe::actors::cluster {

/// The cluster has reported that this node is not a member.
struct node_removed : command_error {
  using command_error::command_error;
};

[[nodiscard]] bool says_removed(const cluster_response& response);

/// Returns the other API servers in the roster. With `own`, that of this process comes first.
[[nodiscard]] std::vector<policies::joining::address> api_servers(const cluster_config& config, bool own,
                                                                  node_disk& disk);
/// Loads the CA and the node's certificate.
[[nodiscard]] error_or<trust> trust_of(const cluster_config& config, node_disk& disk);
/// Returns a request that reports the node's address, ports and placement.
[[nodiscard]] policies::joining::renew_request renew_request_of(const cluster_config& config, node_host& host);
/// Returns the first successful response of `api_servers(config, own)`. The timeout applies to each.
task<policies::joining::renew_reply> request_renewal(node_context context, const cluster_config& config, bool own,
                                                     policies::joining::renew_request request,
                                                     std::chrono::milliseconds timeout);

/// The first attempt of the check-in, which `join::watch_standing` repeats. It is short, so that a node can start
/// offline. Reports the node's address to another API server, and saves the newest roster. Fails if the node must not
/// run: it was removed, its certificate has expired, or its release is incompatible. Returns the cluster's settings,
/// which are empty if no server responded. With `seeks_dual_stack`, it looks for a server that has both IP families.
task<policies::joining::cluster_settings> check_in(node_context context, const cluster_config& config,
                                                   bool seeks_dual_stack = false);

/// Whether the node's certificate and keys are those that its components need.
[[nodiscard]] bool has_credentials_for(const cluster_config& config, node_disk& disk);
/// Saves the reply's CA, keys and key version, and its certificate for `key`, in an order that survives a crash.
void save_credentials(const cluster_config& config, const policies::joining::renew_reply& reply,
                      const net::certificates::key& key, node_host& host);
/// Saves the certificate and the keys that the node's record allows, and the newest records. Only API servers with at
/// least the key version `oldest_keys` respond.
task<> fetch_credentials(node_context context, const cluster_config& config, std::int64_t oldest_keys = 0);
/// Records in the cluster that this node serves with that version of the keys.
task<> report_key_version(node_context context, const cluster_config& config, policies::cluster::key_version version);

/// One of a configuration's options.
struct check_in_at_start {
  bool has_succeeded = false;
};
/// Whether a node that has started must keep calling `ask_standing`, even while it has links.
[[nodiscard]] bool needs_check_in(const cluster_config& config, node_host& host);
/// Whether the record has the node's release, address, link port and --disable flag. Until then, the node repeats its
/// check-in.
[[nodiscard]] bool is_recorded(const cluster_config& config, node_host& host,
                               const policies::cluster::node_record& record);
/// One later attempt of the check-in. It tries each known address of the other API servers until one responds.
/// `received` gets the records in the response.
task<join::standing> ask_standing(node_context context, cluster_config config,
                                  std::function<void(const node_list&)> received);

/// Whether the node's certificate has expired. It then needs a new join token, and remains the same node.
[[nodiscard]] bool must_join_again(const cluster_config& config, node_host& host);

} // namespace troupe::actors::cluster
