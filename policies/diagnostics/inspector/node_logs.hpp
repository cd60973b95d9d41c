#pragma once
#include "policies/api/time.hpp"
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

/// `run` identifies the node's process. If the node has a cursor, `tail` and `since` do not apply.
[[nodiscard]] error_or<node_log_query> parse_node_log_query(const api::json::object& parameters, std::uint64_t node,
                                                            std::int64_t run, api::time_point now);

/// Returns the matching lines without credentials. `actors` are those that run now.
[[nodiscard]] api::json::array select_log_lines(const std::vector<node_log_line>& lines, const node_log_query& query,
                                                const std::vector<actor_sample>& actors);

/// Whether the line audits an allowed request of a kind that clients poll. Such lines would evict all others.
[[nodiscard]] bool is_polling_audit(std::string_view message);

/// Formats an element of `node_log_reader::batch::lines` as one line that is safe for a terminal.
[[nodiscard]] std::string node_log_text(const api::json::object& line);

/// Keeps a client's position in the log of each node.
class node_log_reader {
public:
  struct batch {
    std::vector<api::json::object> lines; ///< Sorted by time
    std::vector<std::string> notices;
    bool failed = false; ///< A node returned an error.
  };

  [[nodiscard]] batch accept(const api::json::object& response);
  /// Returns the `cursor` parameter of the next request.
  [[nodiscard]] std::string cursor() const;

private:
  std::map<std::int64_t, std::string> cursors_, errors_; ///< By node ID
};

} // namespace troupe::policies::inspection
