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

/// Ensures that another API server has the manifests of `node`, unless that node is unreachable. Throws
/// `join::rejection` or `request_error`.
task<> hand_over_manifests(const join::registrar_context& context, const join::registry& all, std::uint64_t node);

} // namespace troupe::actors::cluster
