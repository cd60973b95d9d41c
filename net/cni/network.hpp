#pragma once
#include "net/cni/plugin.hpp"
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

/// Networks that an administrator or a DaemonSet defines in a CNI configuration directory.
///
/// CHECK and GC are never called. ADD has 60 seconds and DEL 45, for all plugins together. The runtime retries a failed
/// DEL in the background, but only three times after a failed ADD. If DEL fails in `troupe down`, as Calico's does
/// without an API server, the next start repeats it.
namespace troupe::net::cni {

/// The configuration of each plugin of a network in the order of ADD, with the network's name and version.
using plugin_chain = std::vector<api::json::object>;

/// The file in which the embedded runtime publishes the built-in network. It sorts after the file for a CRI runtime.
inline constexpr std::string_view published_file = "10-troupe.conflist";

/// Whether the name ends with .conflist, .conf or .json, and is not `published_file`.
[[nodiscard]] bool is_other_network_file(std::string_view name);

[[nodiscard]] error_or<plugin_chain> load_network_file(const std::string& path);

/// Returns the first valid file in name order, except `published_file`. The error says why each file was skipped.
[[nodiscard]] error_or<plugin_chain> load_network(const std::string& directory);

/// Returns the capability arguments that containerd offers for a pod. Fails if a bandwidth annotation is invalid.
[[nodiscard]] error_or<api::json::object> capability_args(const policies::oci::sandbox_config& pod,
                                                          std::string_view cgroup);

/// Gives each plugin a `runtimeConfig` with the arguments of the capabilities that it declares.
void apply_capabilities(plugin_chain& chain, const api::json::object& args);

/// Returns the value of CNI_ARGS.
[[nodiscard]] std::string pod_args(const policies::oci::sandbox_config& pod, std::string_view sandbox_id);

/// Returns the addresses of one interface in a result, IPv4 first and without prefix lengths.
[[nodiscard]] std::vector<std::string> interface_addresses(const api::json::object& result, std::string_view name);

// Runs the plugins of a network as the CNI specification describes. All functions block, and each timeout applies to
// the whole chain.

/// Runs ADD in order and passes each result on. After a failure, the caller must run `delete_chain`.
[[nodiscard]] error_or<result> add_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                                         std::chrono::milliseconds timeout);

/// Runs DEL in reverse order and returns the first error. A failure does not skip the other plugins, so that the
/// address is released. `added` is the result of ADD, or empty if ADD did not finish.
[[nodiscard]] error_or<> delete_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                                      const api::json::object& added, std::chrono::milliseconds timeout);

/// Runs STATUS, which exists since version 1.1, to find out whether the plugins can attach pods.
[[nodiscard]] error_or<> chain_status(const plugins& binaries, const plugin_chain& chain,
                                      std::chrono::milliseconds timeout);

} // namespace troupe::net::cni
