#pragma once
#include "tools/troupe/master.hpp"
#include "tools/troupe/subcommands.hpp"

namespace troupe::tools::volume {

enum class operation_group : std::uint8_t { volumes, backups };

/// Starts an operation on an API server, prints its progress to standard error, and returns its result. Throws a
/// `command_error` if it fails. A PVC's namespace defaults to that of the kubeconfig's context.
[[nodiscard]] api::json::object run_operation(const cluster_choice& choice, const std::string& verb,
                                              api::json::object request,
                                              operation_group group = operation_group::volumes);
/// After `timeout`, it throws, and the operation continues on the server.
[[nodiscard]] api::json::object run_operation(api_client& cluster, const std::string& verb,
                                              const api::json::object& request,
                                              operation_group group = operation_group::volumes,
                                              std::optional<std::chrono::seconds> timeout = std::nullopt);

/// Returns the items of a result for a terminal, with escaped text, short sizes, and ages instead of some times.
[[nodiscard]] std::vector<api::json::object> readable_rows(const api::json::object& result);
/// Prints the warnings and errors of a result, and returns the exit status.
[[nodiscard]] int report_problems(const api::json::object& result);

struct backup_flags : cluster_choice {
  std::string name{}, ns{}, backup{}, to{}, node{};
  bool all = false, backups = false, overwrite = false;
};
/// Adds the PVC argument and the flags of a volume restore.
void declare_restore_flags(CLI::App& command, backup_flags& flags);
/// Runs `troupe volume list`, `backup` or `restore`, and returns the exit status.
[[nodiscard]] int run_backup_command(const std::string& verb, const backup_flags& flags);

/// Adds `list`, `backup` and `restore`.
[[nodiscard]] command_runner declare_backups(CLI::App& parent);
[[nodiscard]] command_runner declare_move(CLI::App& parent);

} // namespace troupe::tools::volume
