#pragma once
#include "actors/store/member/asker.hpp"
#include "actors/store/member/replica.hpp"
#include "storage/raft/commit_rhythm.hpp"
#include <deque>
#include <optional>

namespace troupe::actors::store {

/// Responses that are held back until the events of their entries are published.
using response_list = std::vector<std::pair<asker, caf::message>>;

/// The error for a write that must wait for the end of a window of Lease renewals. It is safe to retry.
[[nodiscard]] caf::error window_not_closed();

/// The entries that this member has proposed and not yet applied, with their callers. They survive a loss of
/// leadership, because the next leader may still commit them. After a planned transfer it always does.
class proposal_queue {
public:
  /// `close_window` ends a window of Lease renewals, and returns false if writes must wait.
  proposal_queue(replica& member, const store_config& config, std::function<bool()> close_window)
      : member_(member), config_(config), revision_bound_(config.revision_bound),
        close_window_(std::move(close_window)) {}

  /// Appends a command to Raft's log. Pass the entry's ID to `track`.
  [[nodiscard]] tl::expected<raft::entry_id, caf::error> propose(std::string encoded, bool closes_window = true);
  void track(raft::entry_id id, std::optional<asker> caller) { pending_.push_back({id, std::move(caller)}); }
  /// Proposes and tracks a command that has no caller. Returns false if it was rejected.
  [[nodiscard]] bool propose_internal(const mvcc::command& command);

  /// Returns the caller of the entry that is being applied, if there is one here. Adds an error to `responses` for each
  /// proposal that this entry rules out.
  [[nodiscard]] std::optional<asker> settle(raft::entry_id applied, response_list& responses);
  void committed() { rhythm_.committed(member_.now()); }
  /// Whether the next proposal will probably follow the last commit at once.
  [[nodiscard]] bool expects_more() const { return rhythm_.goes_on(); }

  void leadership_lost() { leadership_lost_at_ = member_.now(); }
  /// Whether callers have waited too long for the next leader to decide their proposals.
  [[nodiscard]] bool overdue() const;
  void abandon();
  void fail_all(const caf::error& error);

  [[nodiscard]] std::size_t size() const { return pending_.size(); }
  void set_revision_bound(mvcc::revision highest) { revision_bound_ = highest; }
  [[nodiscard]] bool exceeds_bound(mvcc::revision wanted) const {
    return revision_bound_ > 0 && wanted > revision_bound_;
  }

private:
  struct proposal {
    raft::entry_id id;
    std::optional<asker> caller;
  };

  replica& member_;
  const store_config& config_;
  mvcc::revision revision_bound_;
  std::deque<proposal> pending_; ///< In log order.
  raft::commit_rhythm rhythm_;
  std::chrono::nanoseconds leadership_lost_at_{0};
  std::function<bool()> close_window_;
};

} // namespace troupe::actors::store
