#pragma once
#include "tools/troupe/master.hpp"
#include "tools/troupe/subcommands.hpp"

namespace troupe::tools::volume {

/// Starts an operation on an API server, prints its progress to standard error, and returns its result. Throws a
/// `command_error` if it fails. A PVC's namespace defaults to that of the kubeconfig's context.
[[nodiscard]] api::json::object run_operation(const cluster_choice& choice, const std::string& verb,
                                              api::json::object request);
[[nodiscard]] api::json::object run_operation(api_client& cluster, const std::string& verb,
                                              const api::json::object& request);

/// Adds `list`, `backup` and `restore`.
[[nodiscard]] command_runner declare_backups(CLI::App& parent);
[[nodiscard]] command_runner declare_move(CLI::App& parent);

} // namespace troupe::tools::volume
