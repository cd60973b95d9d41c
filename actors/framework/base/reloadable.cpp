#include "actors/framework/base/reloadable.hpp"

namespace troupe::actors {

std::shared_ptr<void> change_signal::subscribe(std::function<void()> changed) {
  auto subscription = std::make_shared<std::function<void()>>(std::move(changed));
  const std::lock_guard lock(mutex_);
  std::erase_if(subscribers_, [](const auto& each) { return each.expired(); });
  subscribers_.push_back(subscription);
  return subscription;
}

void change_signal::raise() {
  std::unique_lock lock(mutex_);
  const auto current = subscribers_;
  lock.unlock();
  for (const auto& each : current)
    if (const auto changed = each.lock()) (*changed)();
}

} // namespace troupe::actors
