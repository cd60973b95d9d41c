#pragma once
#include "policies/api/cli/resource_types.hpp"
#include "tools/client/connection.hpp"

namespace troupe::tools::kubectl {

enum class dry_run { none, client, server };

/// One run of a command: its flags, its cluster, and what has gone wrong so far. Everything is read when it is first
/// needed.
class session {
public:
  session(std::string command_name, arguments line, std::string last_resort_config)
      : command(std::move(command_name)), flags(std::move(line)), last_resort(std::move(last_resort_config)) {}

  const std::string command; ///< "rollout status"
  arguments flags;
  const std::string last_resort; ///< the kubeconfig for users who have none
  /// Of single objects, after which the command went on; told at its end.
  std::vector<failure> failures;

  json::value preferences; ///< The kuberc, or null.

  /// Zero if there is none.
  [[nodiscard]] std::chrono::milliseconds request_timeout() const;
  /// Logs the line if -v is at least `level`.
  void log(int level, std::string_view line) const;
  [[nodiscard]] const chosen_context& context();
  [[nodiscard]] connection& server();
  /// Of flag or context, or "default".
  [[nodiscard]] std::string ns() { return or_else(context().ns, "default"); }
  /// The same, but empty with --all-namespaces.
  [[nodiscard]] std::string scope() { return flags.on("all-namespaces") ? "" : ns(); }

  /// From the cache on disk, unless that is old or `fresh` ones are asked for.
  [[nodiscard]] const resource_types& types(bool fresh = false);
  /// Makes the next lookup of an unknown type ask the server again.
  void expire_types() { types_fresh_ = false; }
  /// The server is asked again before a type counts as unknown.
  [[nodiscard]] resource_type type_named(std::string_view word);
  [[nodiscard]] std::optional<resource_type> type_of(std::string_view api_version, std::string_view kind);

  [[nodiscard]] dry_run dry() const;
  /// Nothing is sent: --dry-run=client or --local.
  [[nodiscard]] bool offline() const { return dry() == dry_run::client || flags.on("local"); }
  /// With the parameters of a write: dry run, field manager, and validation where the command has that flag.
  [[nodiscard]] std::string write_path(const std::string& path, std::string_view manager, bool validated = false) const;

  /// Notes a failure instead of ending with it.
  void attempt(const std::function<void()>& step);
  /// Ends with a hint at the command's help.
  [[noreturn]] void misuse(const std::string& what) const;

private:
  [[nodiscard]] resource_types discover();
  std::optional<chosen_context> context_;
  std::unique_ptr<connection> server_;
  resource_types types_;
  bool types_fresh_ = false;
};

} // namespace troupe::tools::kubectl
