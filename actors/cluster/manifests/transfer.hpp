#pragma once
#include "actors/cluster/join/context.hpp"
#include "policies/text/error.hpp"
#include <map>

/// Moves the files in `<data-dir>/manifests` with the API server.
namespace troupe::actors::cluster {

using manifest_contents = std::map<std::string, std::string>; ///< By relative path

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

/// Ensures that another API server has the manifests of `node`. Returns a warning for the user if that node does not
/// respond, or else an empty string. Fails if its files cannot be copied.
task<error_or<std::string>> hand_over_manifests(const join::registrar_context& context, const join::registry& all,
                                                std::uint64_t node);

} // namespace troupe::actors::cluster
