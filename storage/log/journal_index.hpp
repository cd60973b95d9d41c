#pragma once
#include "storage/raft/types.hpp"
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// What the frames of a journal say, and what is known when all of them have been taken in their order.
namespace troupe::storage::log {

/// Where an encoded entry lies.
struct place {
  std::uint32_t file = 0, at = 0, bytes = 0;
  std::uint32_t sum = 0; ///< CRC-32C
  raft::term_number term;
};
using snapshot_ptr = std::shared_ptr<const raft::snapshot_meta>;

struct stored_entry {
  raft::log_index index; ///< drops what was at and behind it
  place where;
};
struct installed {
  snapshot_ptr state; ///< instead of all entries
};
struct marked {
  snapshot_ptr state; ///< the one to send
};
struct started {
  raft::entry_id before_first; ///< the entries up to this one are gone
};
/// Begins each file, so that it does not need those before it.
struct origin {
  raft::log_index last;
  std::uint64_t end_before = 0; ///< where the file before ends; 0: there was none
};
using change = std::variant<stored_entry, raft::hard_state, installed, marked, started, origin>;

/// Appends it to the payload of a frame. An entry is given encoded, and its place is filled in but for the file; `at`
/// counts from the start of `payload`. The encoded entry may continue in `tail`.
void put(std::string& payload, change& c, std::string_view entry = {}, std::string_view tail = {});
/// All changes of a frame whose payload lies at `at` of a file. Nothing = it does not decode.
[[nodiscard]] std::optional<std::vector<change>> decode_changes(std::string_view payload, std::uint32_t file,
                                                                std::size_t at);

class journal_index {
public:
  /// False: it does not fit what came before, and nothing has changed.
  [[nodiscard]] bool take(const change& c);

  [[nodiscard]] raft::log_index last() const noexcept { return last_; }
  [[nodiscard]] const raft::entry_id& start() const noexcept { return start_; } ///< the entry before the first one held
  [[nodiscard]] const raft::snapshot_meta& snapshot() const noexcept { return *snapshot_; }
  [[nodiscard]] const raft::hard_state& hard() const noexcept { return hard_; }
  /// `index` is above `start` and not above `last`.
  [[nodiscard]] const place& at(raft::log_index index) const { return places_[index - first_]; }
  /// No entry between `start` and `last` is missing.
  [[nodiscard]] bool whole() const noexcept { return last_ <= start_.index || first_ <= start_.index + 1; }
  /// The oldest file that an entry lies in; nothing if there is no entry.
  [[nodiscard]] std::optional<std::uint32_t> oldest_file() const;
  /// What a new file has to say before anything else.
  [[nodiscard]] std::vector<change> summary(std::uint64_t end_before) const;

private:
  bool add(const stored_entry& e);
  bool add(const raft::hard_state& h);
  bool add(const installed& i);
  bool add(const marked& m);
  bool add(const started& s);
  bool add(const origin& o);

  std::deque<place> places_; ///< of the entries from `first_` on
  raft::log_index first_{1}, last_;
  raft::entry_id start_;
  snapshot_ptr snapshot_ = std::make_shared<const raft::snapshot_meta>();
  raft::hard_state hard_;
};

} // namespace troupe::storage::log
