#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "policies/api/json.hpp"
#include <optional>
#include <string>
#include <tl/expected.hpp>

namespace troupe::actors::cluster {

/// Several processes live on one machine: each has an instance name, made from its data directory, in all names that it
/// gives to the kernel, and each cluster that began here has ranges of addresses of its own. What was chosen once, and
/// what the cluster said of a node that joined it, is kept in `<data-dir>/cluster.json`.

/// Completes what the user of `troupe up` left open: instance, node name, addresses, ports and ranges. The error is a
/// sentence.
[[nodiscard]] tl::expected<cluster_config, std::string> complete(cluster_config wanted, node_host& host);

/// The same for a node that joined: `known` is what `load_instance` gave or the cluster said when the node joined.
[[nodiscard]] tl::expected<cluster_config, std::string> complete_joined(cluster_config known,
                                                                        const cluster_config& wanted, node_host& host);

/// Names a node that is to join and makes its directory: data directory, instance, node name, address; the rest comes
/// from the cluster.
[[nodiscard]] tl::expected<cluster_config, std::string> prepare_node(cluster_config wanted, node_host& host);

/// Keeps the configuration in `<data-dir>/cluster.json`, and leaves word of its ranges for others on this machine.
[[nodiscard]] tl::expected<void, std::string> save_instance(const cluster_config& config, node_host& host);

/// What is kept of a directory that was used before; the error says why it can't be read.
[[nodiscard]] tl::expected<cluster_config, std::string>
load_instance(const std::string& data_dir, node_disk& disk = local_disk(), const char* file = "cluster.json");

[[nodiscard]] bool is_from_newer_release(const std::string& data_dir, node_disk& disk = local_disk());

/// The document of `cluster.json`.
[[nodiscard]] api::json::object instance_document(const cluster_config& config);

/// Encodes the settings that cluster.json keeps between starts. Unset ones are omitted.
[[nodiscard]] api::json::object encode_options(cluster_config config);
/// Fills those of these settings that are unset in `config`.
void decode_options(const api::json::object& document, cluster_config& config);

/// Gives an existing node the options in `given`, and keeps its saved values for those that are unset. Fails if `given`
/// changes the cluster's network or the node's taints, which a restart cannot apply.
[[nodiscard]] tl::expected<void, std::string> update_options(cluster_config& saved, const cluster_config& given);

} // namespace troupe::actors::cluster
