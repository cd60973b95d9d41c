#pragma once
#include "actors/framework/base/handle.hpp"
#include <atomic>
#include <functional>
#include <mutex>
#include <string>

namespace troupe::actors::cluster {

/// Reaches the current instance of a supervised actor from any thread.
class actor_slot {
public:
  /// Returns its argument.
  caf::actor set(caf::actor instance) {
    const std::scoped_lock lock(mutex_);
    handle_ = instance;
    return instance;
  }
  /// Returns null if there is no instance.
  [[nodiscard]] caf::actor get() const {
    const std::scoped_lock lock(mutex_);
    return handle_.lock();
  }

private:
  mutable std::mutex mutex_;
  weak_handle<> handle_;
};

enum class process_exit : std::uint8_t { none, restart, removed, cloned };

/// Connects the lifecycle with the owner of the process, which is the main thread or the simulation. It is thread-safe.
struct process_control {
  /// Asks the owner to stop the components. A removal takes precedence over a restart.
  void request(process_exit kind) {
    if (auto none = process_exit::none; !requested.compare_exchange_strong(none, kind) && kind == process_exit::removed)
      requested = kind;
    wake();
  }

  std::function<void()> wake = [] {}; ///< Set by the owner before any actor starts
  std::atomic<process_exit> requested{process_exit::none};
  std::atomic<bool> serving{false}; ///< Set by the owner when the start is over
  std::atomic<bool> placement_needs_restart{false};
  std::atomic<bool> linked{false}; ///< The links show that the node is a member.
  actor_slot lifecycle, links, standing;
};

} // namespace troupe::actors::cluster
