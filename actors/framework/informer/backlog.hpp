#pragma once
#include "actors/framework/informer/interface.hpp"
#include <deque>
#include <functional>

namespace troupe::actors::informer {

/// Spreads a long initial list over several messages. After a failover, every controller receives all pods at once. If
/// each handled them in one message, the worker threads would be blocked until the new leader had lost its Lease.
///
/// Only the first slice has `replace` set, and each has the complete table in `all`. The subscriber must not act on
/// what it has seen until the backlog is empty.
class update_backlog {
public:
  static constexpr std::size_t slice_size = 2048;

  /// Returns true if the backlog was empty. Otherwise a call of `process` is already due.
  [[nodiscard]] bool add(shared<update> next);
  /// Passes updates to `handle` in order, and stops after a slice. Call it again in another message if any are left.
  void process(const std::function<void(const update&)>& handle);
  [[nodiscard]] bool empty() const noexcept { return waiting_.empty(); }

private:
  [[nodiscard]] update next_slice();

  std::deque<shared<update>> waiting_;
  std::size_t handled_ = 0; ///< The number of changes that earlier slices took from the first update.
};

} // namespace troupe::actors::informer
