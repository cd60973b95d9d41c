#include "storage/raft/roles.hpp"
#include <algorithm>

namespace troupe::storage::raft {

void votes::record(server_id voter, bool granted) {
  if (is_voter(members_, voter)) ballots_.try_emplace(voter, granted);
}

vote_result votes::result() const {
  const auto incoming = result_of(members_.voters);
  if (!members_.joint()) return incoming;
  const auto outgoing = result_of(members_.outgoing);
  if (incoming == vote_result::lost || outgoing == vote_result::lost) return vote_result::lost;
  return incoming == outgoing ? incoming : vote_result::pending;
}

vote_result votes::result_of(const std::vector<server_id>& voters) const {
  std::size_t yes = 0, no = 0;
  for (auto id : voters)
    if (auto it = ballots_.find(id); it != ballots_.end()) ++(it->second ? yes : no);
  const auto needed = voters.size() / 2 + 1;
  if (yes >= needed) return vote_result::won;
  return voters.size() - no < needed ? vote_result::lost : vote_result::pending;
}

bool read_queue::add(server_id from, read_id id, log_index commit) {
  if (full()) return false;
  // A round under way began before this read came, so it says nothing about it.
  waiting_.push_back({from, id, commit, round_ + 1});
  wanted_ = true;
  return true;
}

void read_queue::first_commit(log_index commit) noexcept {
  for (auto& w : waiting_)
    if (!w.index) w.index = commit;
}

std::vector<read_queue::waiting> read_queue::settle(std::uint64_t round) {
  std::vector<waiting> out;
  for (; !waiting_.empty() && waiting_.front().round <= round && waiting_.front().index; waiting_.pop_front())
    out.push_back(waiting_.front());
  return out;
}

std::vector<read_queue::waiting> read_queue::abandon() {
  std::vector<waiting> out(waiting_.begin(), waiting_.end());
  waiting_.clear();
  wanted_ = false;
  return out;
}

} // namespace troupe::storage::raft
