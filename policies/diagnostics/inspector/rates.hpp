#pragma once
#include "policies/diagnostics/inspector/sample.hpp"
#include <optional>
#include <string_view>

namespace troupe::policies::inspection {

/// An actor with what two samples tell of it.
struct actor_row {
  std::uint64_t node = 0;
  std::string node_name;
  actor_sample actor;
  double per_second = 0; ///< messages handled
  double busy = 0;       ///< share of the time spent in handlers, of one thread
  std::uint64_t window_ns = 0; ///< Of the node
  std::string type{};          ///< Empty unless the row is limited to one message type

  /// For a node of an older release, this has only the handler times of the actor's whole life.
  [[nodiscard]] message_timing timing() const;
  /// The longest of the recent p99 delay, the current wait and the current handler.
  [[nodiscard]] std::uint64_t delay_ns() const;
  /// Whether the delay is longer than on a healthy node.
  [[nodiscard]] bool is_slow() const;
};

/// An actor or a link with less delay is never shown as slow.
inline constexpr std::uint64_t slow_delay_ns = 50'000'000;

/// Returns a row for each actor and message type, with the rates of the window.
[[nodiscard]] std::vector<actor_row> rows_by_type(std::vector<actor_row> actors);

/// The rows of `after`, node by node. Rates are those since `before`; for an actor or a process that was not there
/// then, those of its whole life.
[[nodiscard]] std::vector<actor_row> rows_of(const std::vector<node_sample>& before,
                                             const std::vector<node_sample>& after);

enum class sort_key : std::uint8_t { busy, rate, mailbox, p99, handled, restarts, age, name, delay, queue };
inline constexpr std::string_view sort_keys[] = {"busy",     "rate", "mailbox", "p99",   "handled",
                                                 "restarts", "age",  "name",    "delay", "queue"};
[[nodiscard]] std::optional<sort_key> parse_sort_key(std::string_view text);

/// The largest first, by name the first in the alphabet; equal ones by node and id.
void sort_rows(std::vector<actor_row>& rows, sort_key by);

/// A row as a document, with what the samples do not have.
[[nodiscard]] api::json::object document(const actor_row& r);

} // namespace troupe::policies::inspection
