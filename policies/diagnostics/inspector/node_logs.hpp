#pragma once
#include "policies/api/time.hpp"
#include "policies/diagnostics/inspector/node_result.hpp"
#include "policies/diagnostics/inspector/queries.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
#include <map>

/// Selects and follows the lines that `troupe logs` shows.
namespace troupe::policies::inspection {

/// In the order of spdlog's levels.
inline constexpr std::string_view node_log_levels[] = {"trace", "debug", "info", "warning", "error", "critical"};

struct node_log_line {
  api::time_point time{};
  std::size_t level = 0; ///< An index into `node_log_levels`
  std::uint64_t actor_id = 0;
  std::string kind{}, label{}, message{};
};

struct node_log_query {
  std::string component{}, actor{};
  std::size_t level = 0, tail = SIZE_MAX;
  api::time_point since = api::time_point::min();
  std::uint64_t from = 0; ///< The number of the first line
  bool restarted = false; ///< The cursor is from an earlier process.
};

/// A line as a user sees it: without credentials and control characters.
struct log_entry {
  std::string time{}, level{}, component{}, actor{};
  std::uint64_t actor_id = 0;
  std::string message{};
  std::string node{}; ///< The client sets it.

  static void fields(auto& self, auto field) {
    field("time", self.time);
    field("level", self.level);
    field("component", self.component);
    field("actor", self.actor);
    field("actorId", self.actor_id);
    field("message", self.message);
    field.omit_empty("node", self.node);
  }
};

/// A node's report for a `logs_query`.
struct log_report {
  std::vector<log_entry> lines{};
  std::int64_t run = 0;      ///< Identifies the node's process.
  std::uint64_t next = 0;    ///< The number of the next line that the process logs
  std::uint64_t missed = 0;  ///< The older lines that might match, but are no longer in memory
  bool from_start = false;   ///< All lines of the process were searched.
  bool restarted = false;    ///< The cursor was from an earlier process.
  std::string destination{}; ///< Where the full log is written

  static void fields(auto& self, auto field) {
    field("lines", self.lines);
    field("run", self.run);
    field("next", self.next);
    field("missed", self.missed);
    field("fromStart", self.from_start);
    field("restarted", self.restarted);
    field("destination", self.destination);
  }
};

/// The lines that a process still has in memory, from the position of a query onward.
struct retained_log {
  std::vector<node_log_line> lines{};
  std::uint64_t next = 0;
  std::uint64_t evicted = 0; ///< The lines between that position and `lines`
  std::int64_t run = 0;
  std::string destination{};
};

/// `run` identifies the node's process. If the node has a cursor, `tail` and `since` do not apply.
[[nodiscard]] error_or<node_log_query> parse_node_log_query(const logs_query& parameters, std::uint64_t node,
                                                            std::int64_t run, api::time_point now);

/// Reports the matching lines. `actors` are those that run now.
[[nodiscard]] log_report build_log_report(const retained_log& log, const node_log_query& query,
                                          const std::vector<actor_sample>& actors);

/// Whether the line audits an allowed request of a kind that clients poll. Such lines would evict all others.
[[nodiscard]] bool is_polling_audit(std::string_view message);

/// Formats the entry as one line that is safe for a terminal.
[[nodiscard]] std::string node_log_text(const log_entry& line);

/// Keeps a client's position in the log of each node.
class node_log_reader {
public:
  struct batch {
    std::vector<log_entry> lines; ///< Sorted by time
    std::vector<std::string> notices;
    bool failed = false; ///< A node returned an error.
  };

  [[nodiscard]] batch accept(const node_results<log_report>& results);
  /// Returns the `cursor` parameter of the next request.
  [[nodiscard]] std::string cursor() const;

private:
  std::map<std::uint64_t, std::string> cursors_, errors_; ///< By node ID
};

} // namespace troupe::policies::inspection
