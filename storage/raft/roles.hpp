#pragma once
#include "storage/raft/membership.hpp"
#include "storage/raft/messages.hpp"
#include "storage/raft/progress.hpp"
#include <deque>
#include <map>
#include <variant>

namespace troupe::storage::raft {

enum class vote_result : std::uint8_t { pending, won, lost };

/// The ballots of one campaign, counted in each half of the configuration (thesis 3.4 and 4.3).
class votes {
public:
  explicit votes(configuration members) : members_(std::move(members)) {}
  /// The first answer of a voter counts; of others, none does.
  void record(server_id voter, bool granted);
  [[nodiscard]] vote_result result() const;

private:
  [[nodiscard]] vote_result result_of(const std::vector<server_id>& voters) const;
  configuration members_;
  std::map<server_id, bool> ballots_;
};

/// Reads that wait at a leader until a quorum has confirmed that it still leads (thesis 6.4). Each heartbeat carries
/// the number of the newest round; a quorum of answers for a round settles all reads up to it.
class read_queue {
public:
  struct waiting {
    server_id from; ///< who asked; may be the leader itself
    read_id id = 0;
    log_index index; ///< the commit index when asked; zero: not known before the leader's first commit
    std::uint64_t round = 0;
  };
  explicit read_queue(std::size_t limit) : limit_(limit) {}

  [[nodiscard]] bool full() const noexcept { return waiting_.size() >= limit_; }
  /// Waits for the next round; false when full.
  bool add(server_id from, read_id id, log_index commit);
  /// Whether a read waits for a round that has not begun. All that came since the last one share it.
  [[nodiscard]] bool round_wanted() const noexcept { return wanted_; }
  void begin_round() noexcept { ++round_, wanted_ = false; }
  /// The leader committed its first entry: reads that came before may go by this index.
  void first_commit(log_index commit) noexcept;
  /// Reads settled by `round`, in order of arrival.
  [[nodiscard]] std::vector<waiting> settle(std::uint64_t round);
  /// All of them, unsettled: leadership is gone.
  [[nodiscard]] std::vector<waiting> abandon();
  [[nodiscard]] std::uint64_t round() const noexcept { return round_; }
  [[nodiscard]] bool empty() const noexcept { return waiting_.empty(); }

private:
  std::size_t limit_;
  std::uint64_t round_ = 0;
  bool wanted_ = false;
  std::deque<waiting> waiting_;
};

// What a server knows only while it has a role. As alternatives of a variant, so that a follower can't hold, or
// act on, a leader's data.

struct follower_role {
  std::optional<server_id> leader; ///< of this term
  log_index told{};                ///< it knows that the logs are equal up to here
};

struct candidate_role {
  vote_kind kind;
  votes ballots;
};

struct transfer {
  server_id target;
  std::uint64_t deadline_tick;
  bool sent = false; ///< the target was told
};

/// Sizes of what a leader appended and has not yet seen committed.
class uncommitted {
public:
  void add(log_index index, std::size_t bytes) { list_.push_back({index, bytes}), bytes_ += bytes; }
  void committed_to(log_index index) {
    for (; !list_.empty() && list_.front().index <= index; list_.pop_front())
      bytes_ -= list_.front().bytes;
  }
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

private:
  struct sized {
    log_index index;
    std::size_t bytes;
  };
  std::deque<sized> list_;
  std::size_t bytes_ = 0;
};

struct leader_role {
  tracker followers;
  read_queue reads;
  log_index term_start;            ///< this leader's first entry; what it commits from there on is its own
  uncommitted open;                ///< own entries in (commit, last]
  std::uint64_t heartbeat_due = 0; ///< tick
  std::optional<transfer> handover;
  bool unsent = false;      ///< proposed since the last batch
  bool lease_usable = true; ///< false once anybody was told to campaign regardless of leases
};

using role = std::variant<follower_role, candidate_role, leader_role>;

} // namespace troupe::storage::raft
