#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>

namespace troupe::actors::cluster {

/// A node's identity is saved in `<data-dir>/cluster.json`. Several nodes can share a machine, because each derives an
/// instance name for its kernel objects from its data directory.

/// Chooses or loads what the flags of `troupe up` leave open: the instance, node name, addresses, ports and CIDRs.
[[nodiscard]] error_or<cluster_config> complete(cluster_config wanted, node_host& host);

/// Applies the flags of this start to a node that has joined a cluster, and saves the result.
[[nodiscard]] error_or<cluster_config> complete_joined(cluster_config known, const cluster_config& wanted,
                                                       node_host& host);

/// Creates the data directory, and chooses the instance and the name of a node that is about to join.
[[nodiscard]] error_or<cluster_config> prepare_node(cluster_config wanted, node_host& host);

/// Saves cluster.json, and registers the CIDRs so that other clusters on this machine avoid them.
[[nodiscard]] error_or<> save_instance(const cluster_config& config, node_host& host);

/// Reads cluster.json or a copy of it.
[[nodiscard]] error_or<cluster_config> load_instance(const std::string& data_dir, node_disk& disk = local_disk(),
                                                     const char* file = "cluster.json");

[[nodiscard]] bool is_from_newer_release(const std::string& data_dir, node_disk& disk = local_disk());

/// The document of `cluster.json`.
[[nodiscard]] api::json::object instance_document(const cluster_config& config);

/// Encodes the settings that cluster.json keeps between starts. Unset ones are omitted.
[[nodiscard]] api::json::object encode_options(cluster_config config);
/// Fills those of these settings that are unset in `config`.
void decode_options(const api::json::object& document, cluster_config& config);

/// Gives an existing node the options in `given`, and keeps its saved values for those that are unset. Fails if `given`
/// changes the cluster's network or the node's taints, which a restart cannot apply.
[[nodiscard]] error_or<> update_options(cluster_config& saved, const cluster_config& given);

} // namespace troupe::actors::cluster
