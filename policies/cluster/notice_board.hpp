#pragma once
#include "policies/framework/health/fitness_notice.hpp"
#include "policies/framework/identity.hpp"
#include <map>

namespace troupe::policies::cluster {

/// A worker is trusted only for its own state.
[[nodiscard]] bool may_publish(const node_identity& publisher, const health::fitness_notice& notice);

/// The active notices and their publishers. A notice is active while at least one publisher has it.
class notice_board {
public:
  using publisher_id = std::uint64_t;
  /// A host publishes at most four notices about each peer, so this is enough for 10,000 nodes. They take about 6 MiB.
  static constexpr std::size_t notices_max = 40'000;

  enum class outcome : std::uint8_t { added, unchanged, too_many };
  [[nodiscard]] outcome add(publisher_id publisher, const health::fitness_notice& notice);
  /// Returns whether the notice has become inactive.
  [[nodiscard]] bool withdraw(publisher_id publisher, const health::fitness_notice& notice);

  [[nodiscard]] health::notice_set notices_of(publisher_id publisher) const;
  /// Each set has at least one publisher.
  [[nodiscard]] const std::map<health::fitness_notice, std::set<publisher_id>>& active() const { return by_notice_; }

private:
  std::map<health::fitness_notice, std::set<publisher_id>> by_notice_;
  std::map<publisher_id, health::notice_set> by_publisher_;
};

} // namespace troupe::policies::cluster
