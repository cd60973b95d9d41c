#pragma once
#include "policies/api/cli/client_config.hpp"
#include "tools/client/endpoint.hpp"
#include "tools/client/system.hpp"

/// The kubeconfig reader of all commands. These functions throw a `failure`; `resolve` returns it as an error instead.
namespace troupe::tools::kubectl {

/// Reads the file of --kubeconfig, the files in $KUBECONFIG, or ~/.kube/config. If the latter is missing or has
/// no entries, it reads `last_resort`.
[[nodiscard]] std::vector<config_file> read_configs(const arguments& flags, const std::string& last_resort);

/// Inside a pod, fills a context that has no server from the pod's service account.
void complete_from_pod(chosen_context& context);

/// Reads the files that the context names, and runs its credential plugin.
[[nodiscard]] endpoint endpoint_of(const chosen_context& context);

} // namespace troupe::tools::kubectl
