#include "policies/cluster/notice_board.hpp"
#include "policies/framework/invariant.hpp"

namespace troupe::policies::cluster {

bool may_publish(const node_identity& publisher, const health::fitness_notice& notice) {
  using enum health::notice_kind;
  if (publisher.control_plane) return true;
  const bool is_own_state = notice.kind == reporting || notice.kind == stopping || notice.kind == impaired;
  return is_own_state && notice.node == publisher.id && notice.peer == 0;
}

notice_board::outcome notice_board::add(publisher_id publisher, const health::fitness_notice& notice) {
  auto& published = by_publisher_[publisher];
  if (published.contains(notice)) return outcome::unchanged;
  if (published.size() >= notices_max) return outcome::too_many;
  published.insert(notice);
  by_notice_[notice].insert(publisher);
  return outcome::added;
}

bool notice_board::withdraw(publisher_id publisher, const health::fitness_notice& notice) {
  const auto published = by_publisher_.find(publisher);
  if (published == by_publisher_.end() || published->second.erase(notice) == 0) return false;
  if (published->second.empty()) by_publisher_.erase(published);
  auto& publishers = by_notice_[notice];
  invariant(publishers.erase(publisher) == 1, "both indexes have the same notices");
  return publishers.empty() && by_notice_.erase(notice) == 1;
}

health::notice_set notice_board::notices_of(publisher_id publisher) const {
  const auto published = by_publisher_.find(publisher);
  return published == by_publisher_.end() ? health::notice_set() : published->second;
}

} // namespace troupe::policies::cluster
