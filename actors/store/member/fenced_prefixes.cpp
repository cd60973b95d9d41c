#include "actors/store/member/fenced_prefixes.hpp"
#include "actors/store/interface/move_margin.hpp"
#include <algorithm>

namespace troupe::actors::store {

void fenced_prefixes::update(const storage::mvcc::state& kv) {
  std::erase_if(fences_, [&](const auto& each) { return !kv.fences().contains(each.first); });
  for (const auto& prefix : kv.fences())
    fences_.try_emplace(prefix, fence{storage::mvcc::key_range::prefix(prefix), kv.current()});
}

const fenced_prefixes::fence* fenced_prefixes::enclosing(const storage::mvcc::key_range& keys) const {
  for (const auto& [prefix, each] : fences_) {
    const auto& end = keys.range_end;
    if (keys.key.starts_with(prefix) && (end.empty() || end.starts_with(prefix) || end == each.keys.range_end))
      return &each;
  }
  return nullptr;
}

storage::mvcc::revision fenced_prefixes::first_watchable(const storage::mvcc::key_range& keys,
                                                         const storage::mvcc::state& kv) const {
  // Forgetting a prefix raises its floor to the next revision, which is exactly where an up-to-date watch continues.
  return kv.readable_from(keys) + (enclosing(keys) != nullptr ? 1 : 0);
}

storage::mvcc::revision fenced_prefixes::reportable(const storage::mvcc::key_range& keys,
                                                    storage::mvcc::revision reached) const {
  const auto* closed = enclosing(keys);
  return closed != nullptr ? std::min(reached, closed->closed_at + move_margin) : reached;
}

} // namespace troupe::actors::store
