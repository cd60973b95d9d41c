#pragma once
#include "actors/cluster/assembly/config.hpp"
#include <string>
#include <tl/expected.hpp>

namespace troupe::tools {

/// For the start of every command: files that this process makes are the owner's alone, unless the code that makes them
/// says otherwise.
void keep_files_private() noexcept;

/// Closes a node's directories to other users: what pods hold in Secret volumes and write to their logs, the store, and
/// the state of the runtime. Versions that did not care left them open. Containers do not walk these paths: they see
/// what is mounted. Only the files that tell others of the node stay readable: cluster.json, lock, and certificates.
/// Goes on after a file that cannot be closed, and answers the first of these.
[[nodiscard]] tl::expected<void, std::string> close_directories(const actors::cluster::cluster_config& config);

} // namespace troupe::tools
