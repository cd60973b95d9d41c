#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/manifests/interface/transfer.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::manifests {

/// Blocks. Fails if a file is unusable, or if the files do not fit in one message.
[[nodiscard]] error_or<manifest_contents> export_manifests(const std::string& path);
/// Blocks. Fails before it writes anything if the directory has one of the files with other content.
[[nodiscard]] error_or<> import_manifests(const std::string& path, const manifest_contents& files);

/// Starts the actor that offers these two functions to the hosts with an API server.
[[nodiscard]] caf::actor spawn_manifest_transfer(caf::local_actor& parent, const environment_ptr& env,
                                                 const directory::directory_actor& directory, std::uint64_t node,
                                                 const std::string& path);

/// Starts the actor that reports manifests on a host without an API server.
[[nodiscard]] caf::actor spawn_manifest_monitor(caf::local_actor& parent, const environment_ptr& env,
                                                const std::string& node_name, const std::string& path);

} // namespace troupe::actors::manifests
