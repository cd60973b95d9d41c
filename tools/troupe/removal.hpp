#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/join/standing.hpp"
#include "tools/troupe/settings.hpp"
#include <functional>
#include <optional>
#include <string>
#include <vector>

/// What a node does that was taken out of its cluster: it ends, and its pods with it. That it learned so is kept in
/// `<data-dir>/removed.json`, for `troupe status` and for the next start.
namespace troupe::tools {

/// The command that joins the node in `data_dir` again with the roles that it has now.
[[nodiscard]] std::string rejoin_command(const std::string& data_dir);

/// What happened and what to do, for the user.
[[nodiscard]] std::string removed_text(const std::string& data_dir);

void note_removal(const std::string& data_dir);
/// When the node learned it, as RFC 3339 has it; nothing: it did not.
[[nodiscard]] std::optional<std::string> noted_removal(const std::string& data_dir);
/// The cluster knows the node as a member: it was restored from a time when it was one.
void forget_removal(const std::string& data_dir);

/// Ends what a removed node has on this machine; says what happened, and the exit status. The caller holds the lock of
/// the data directory, and no part of the node runs any more.
int leave_cluster(const actors::cluster::cluster_config& config);

/// For a node that may not start: says why, and if it was removed, ends what the last process left running.
int turned_away(const start_settings& settings, const std::string& why);

/// The parts of the actor `standing` that a process needs.
[[nodiscard]] actors::join::standing_config standing_of(const actors::cluster::cluster_config& config,
                                                        std::function<void()> removed);

/// Kills the pods of a stopped node and removes its mounts, cgroups and network setup; with `purge` also its images and
/// pod directories. Returns a description of each item that could not be removed.
[[nodiscard]] std::vector<std::string> clear_machine(const actors::cluster::cluster_config& config, bool purge);

} // namespace troupe::tools
