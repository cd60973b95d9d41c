#pragma once
#include <concepts>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace troupe::actors {

/// Notifies its subscribers that something has changed. Thread safe.
class change_signal {
public:
  /// `changed` runs on the thread that raises the signal, for as long as the caller keeps the result.
  [[nodiscard]] std::shared_ptr<void> subscribe(std::function<void()> changed);
  void raise();

private:
  std::mutex mutex_;
  std::vector<std::weak_ptr<std::function<void()>>> subscribers_;
};

/// A value that is replaced while the process runs, such as a key. Copies share the value. Thread safe.
template <class T> class reloadable {
public:
  reloadable() = default;
  template <std::convertible_to<T> U> reloadable(U value) { state_->value = std::move(value); }

  [[nodiscard]] T get() const {
    const std::lock_guard lock(state_->mutex);
    return state_->value;
  }
  void set(T value) const {
    {
      const std::lock_guard lock(state_->mutex);
      state_->value = std::move(value);
    }
    state_->signal.raise();
  }
  /// Each `set` raises this signal.
  [[nodiscard]] std::shared_ptr<change_signal> changes() const { return {state_, &state_->signal}; }

private:
  struct state {
    std::mutex mutex;
    T value{};
    change_signal signal;
  };
  std::shared_ptr<state> state_ = std::make_shared<state>();
};

} // namespace troupe::actors
