#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Two copies of a store assign the same revisions, terms and log indexes to different writes. Each leader of shard 0
// therefore starts a history with a random ID, and records the log index at which the previous history ended. This
// covers every way to fork a store, because a restored, recovered or copied store must elect a leader before it writes.
//
// Positions use log indexes, because revisions also count Lease renewals that a crash may lose or skip.
namespace troupe::policies::cluster {

/// The key in shard 0 that has the encoded `history_chain`. The leader extends the chain, but does not create the key.
inline constexpr std::string_view history_chain_key = "/troupe/history";

/// A committed log entry of shard 0.
struct history_position {
  std::uint64_t history = 0;
  std::uint64_t index = 0;
  bool operator==(const history_position&) const = default;
};

/// The store's current history and its ancestors.
class history_chain {
public:
  /// Older ancestors are dropped, and then count as abandoned.
  static constexpr std::size_t length_max = 128;

  /// Starts the history of the leader of `term`, whose log ended at `last_index` when it was elected.
  void extend(std::uint64_t random, std::uint64_t term, std::uint64_t last_index);

  /// Whether a store that has applied `applied_index` has the entry at `position`, and thus all entries before it.
  [[nodiscard]] bool contains(const history_position& position, std::uint64_t applied_index) const;
  /// Returns nothing until the leader of `term` has extended the chain, which an older release never does.
  [[nodiscard]] std::optional<history_position> position_of(std::uint64_t term, std::uint64_t applied_index) const;

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static error_or<history_chain> decode(std::string_view encoded);

private:
  struct history {
    std::uint64_t id = 0; ///< Never 0
    std::uint64_t term = 0;
    std::uint64_t parent_end = 0; ///< The last index of the previous history
  };
  std::vector<history> histories_; ///< The oldest is first.
};

/// A server's response to a worker that has sent its position.
struct history_report {
  bool has_position = true;                   ///< The store contains the worker's position, or the worker has none.
  std::optional<history_position> position{}; ///< The store's own
  std::int64_t revision = 0;
  bool operator==(const history_report&) const = default;
};

/// What a worker knows about the history that its informers come from.
struct followed_history {
  std::optional<history_position> position{};
  bool was_isolated = false; ///< The worker has lost all links since it learned the position.

  /// Adopts the report, and returns whether the informers may have objects of an abandoned history.
  [[nodiscard]] bool follow(const history_report& report);
};

[[nodiscard]] std::string encode(const history_position& position);
[[nodiscard]] std::optional<history_position> decode_history_position(std::string_view encoded);
[[nodiscard]] std::string encode(const history_report& report);
[[nodiscard]] error_or<history_report> decode_history_report(std::string_view encoded);

} // namespace troupe::policies::cluster
