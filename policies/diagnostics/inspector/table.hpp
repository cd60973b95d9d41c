#pragma once
#include "policies/diagnostics/inspector/rates.hpp"

namespace troupe::policies::inspection {

/// A row of a tree that is printed from top to bottom.
struct tree_row {
  std::string branch; ///< what is drawn before the name: "│  └─ "
  actor_row row;
};

/// Parents before their children, siblings in the order in which they were spawned, node by node. Whose parent has
/// ended stands where a root stands. Every row is there exactly once, whatever the parents say.
[[nodiscard]] std::vector<tree_row> tree_of(std::vector<actor_row> rows);

using cells = std::vector<std::vector<std::string>>;

/// "870ns", "12µs", "3.4ms", "2.1s", "5m", "3h", "12d": two digits at least, three at most.
[[nodiscard]] std::string short_duration(std::uint64_t ns);
/// The same, but "-" for 0.
[[nodiscard]] std::string duration_cell(std::uint64_t ns);
/// Turns untrusted text into one short line without control characters.
[[nodiscard]] std::string short_line(std::string_view text);
/// "512B", "3.4Ki", "120Mi"
[[nodiscard]] std::string short_bytes(std::uint64_t bytes);

/// The first row is the head.
[[nodiscard]] cells tree_table(const std::vector<tree_row>& rows);
[[nodiscard]] cells top_table(const std::vector<actor_row>& rows);
/// Formats the result of `rows_by_type`.
[[nodiscard]] cells type_table(const std::vector<actor_row>& rows);
/// Returns a line for each of the slowest actors, or one line that says that none is slow.
[[nodiscard]] std::string slow_actors_text(std::vector<actor_row> rows);
/// Formats the timings and last messages in a response of `GET actors/ID`.
[[nodiscard]] std::string actor_activity_text(const api::json::object& response);

/// Shortens the names in NODE and ACTOR of `top_table` until all columns but the last one, whose end may be cut off,
/// have room on a terminal of that many columns. Names keep a few letters, however narrow it is.
/// Minor columns are removed first, unless the rows are sorted by them.
void fit_top(cells& rows, std::size_t columns, sort_key sorted_by = sort_key::delay);
/// Shortens the first column of `component_tree` until the table fits a terminal of that many columns.
void fit_tree(cells& rows, std::size_t columns);
/// "wat…/endpoi…" of "watch_cache/endpointslices": something of both parts is left.
[[nodiscard]] std::string short_name(std::string_view name, std::size_t columns);

/// Columns of equal width, two spaces apart, as wide as they look: text may be UTF-8.
[[nodiscard]] std::string rendered(const cells& rows);

} // namespace troupe::policies::inspection
