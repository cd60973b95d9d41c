#pragma once
#include "net/haproxy/configuration.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <functional>
#include <optional>
#include <set>

namespace troupe::net::haproxy {

/// Commands of HAProxy's runtime API.
struct server_commands {
  std::vector<std::string> needed;   ///< so that requests go to the table's endpoints and to no others; new ones first
  std::vector<std::string> clean_up; ///< they fail for a server that still has connections, which does no harm
};

/// By the answer to "show servers state"; nothing if that is not understood.
[[nodiscard]] std::optional<server_commands> commands_for_servers(const routing_table& table, std::string_view state);

/// The number of replaced processes that may keep their connections.
inline constexpr std::size_t old_processes_max = 10;

struct proxy_process {
  int pid = 0;
  std::uint64_t start_time = 0;
  std::size_t open_files = 0;
};
/// Returns the processes to kill so that `old_processes_max` old ones remain. It selects those with the fewest
/// connections, but never the newest ones, which still have ordinary requests.
[[nodiscard]] std::vector<int> surplus_processes(std::vector<proxy_process> all);

struct outcome {
  bool running = false;                       ///< with this table or, after a failure, with an earlier one
  std::string reason, error;                  ///< of a failure: one word, and a sentence
  std::map<std::string, std::string> refused; ///< why certificates were left out, by their names in the table
  std::set<std::string> disabled{};           ///< the owners of options that HAProxy rejects
};

/// The HAProxy of one directory. It is no child of ours and outlives this process: the next one finds it by the
/// directory. Everything here blocks.
class daemon {
public:
  /// `program` is a path, or a name to look for.
  explicit daemon(settings how, std::string program = "haproxy") : how_(std::move(how)), program_(std::move(program)) {}

  /// Starts the proxy, or tells it other endpoints, or has a new process take over its listening sockets while the old
  /// one finishes its connections. `now` dates the certificate for hosts that have none.
  [[nodiscard]] outcome serve(routing_table table, std::chrono::system_clock::time_point now);
  /// Whether a proxy answers that has what the last `serve` gave it.
  [[nodiscard]] bool is_serving() const;

private:
  [[nodiscard]] error_or<> prepare(std::chrono::system_clock::time_point now);
  [[nodiscard]] error_or<> bring_to(const routing_table& table);
  [[nodiscard]] bool update_servers(const routing_table& table) const;
  [[nodiscard]] error_or<> judge(const policies::http_routes::certificate& certificate) const;
  [[nodiscard]] std::optional<std::string> running_digest() const;
  void leave_out_bad_certificates(routing_table& table, outcome& to, bool ask_program);
  void disable_rejected(routing_table& table, outcome& to, bool ask_program);

  struct verdict {
    error_or<> usable;
    bool final = false; ///< the program has loaded the certificate, or refused it
  };
  settings how_;
  std::string program_, digest_;
  std::map<std::string, verdict> verdicts_;     ///< by the digest of a certificate with its key
  std::map<std::string, std::string> rejected_; ///< by owner: the digest of its part of the table
};

/// Ends all processes of the proxy, with their connections, and removes the directory. Fine if there is none.
[[nodiscard]] error_or<> stop(const std::string& directory);

// Only HAProxy can tell whether it accepts a regular expression, a CA or a password hash. These functions find the
// Ingresses that it rejects, so that the others can be served.

/// Returns the backends whose options belong to `owners`, with their routes.
[[nodiscard]] routing_table part_of(const routing_table& table, const std::set<std::string>& owners);

/// Returns the owners whose part `accepts` rejects. It bisects, because each call starts a process.
[[nodiscard]] std::set<std::string> rejected_owners(const routing_table& table,
                                                    const std::function<bool(const routing_table&)>& accepts);

/// Makes the owner's backends respond with 503. Its regular expressions are removed, unless they restrict access: then
/// everything that they could match gets that response.
void disable_owner(routing_table& table, const std::string& owner);

} // namespace troupe::net::haproxy
