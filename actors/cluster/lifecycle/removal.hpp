#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"

/// A node that is removed from its cluster stops, and records that in `<data-dir>/removed.json`.
namespace troupe::actors::cluster {

/// Returns the command that joins the node again with its current components.
[[nodiscard]] std::string rejoin_command(const std::string& data_dir, node_disk& disk = local_disk());
/// Tells the user that the node was removed, and how to join it again.
[[nodiscard]] std::string removed_text(const std::string& data_dir, node_disk& disk = local_disk());

void note_removal(const std::string& data_dir, node_host& host);
/// Returns when the node learned of its removal, in RFC 3339 format, or nothing if it is a member.
[[nodiscard]] std::optional<std::string> noted_removal(const std::string& data_dir, node_disk& disk = local_disk());
/// A removed node is a member again if the cluster was restored from an earlier backup.
void forget_removal(const std::string& data_dir, node_disk& disk);

/// Records the removal and stops the pods. The caller holds the data directory's lock and has stopped the components.
void leave_cluster(const cluster_config& config, node_host& host);

} // namespace troupe::actors::cluster
