#pragma once
#include "actors/framework/health/notices.hpp"

namespace troupe::actors::store {

/// The fitness notices that a store member acts on: full disks and cut links. All arguments are node IDs.
class voter_notices {
public:
  void apply(const health::notice_change& change) {
    using enum policies::health::notice_kind;
    if (change.notice.kind != disk_low && change.notice.kind != disk_critical && change.notice.kind != cut) return;
    if (change.is_active)
      active_.insert(change.notice);
    else
      active_.erase(change.notice);
  }
  void clear() { active_.clear(); }

  [[nodiscard]] bool has_low_disk(std::uint64_t node) const { return active_.contains({node, kind::disk_low}); }
  [[nodiscard]] bool has_critical_disk(std::uint64_t node) const {
    return active_.contains({node, kind::disk_critical});
  }
  [[nodiscard]] bool is_cut(std::uint64_t node, std::uint64_t peer) const {
    return active_.contains({node, kind::cut, peer});
  }

private:
  using kind = policies::health::notice_kind;

  policies::health::notice_set active_;
};

} // namespace troupe::actors::store
