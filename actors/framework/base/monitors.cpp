#include "actors/framework/base/monitors.hpp"
#include <atomic>
#include <caf/default_attachable.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/system_messages.hpp>
#include <mutex>

namespace troupe::actors {

namespace {

/// Selects the monitors of actors that have exited. It differs from CAF's tokens and from that of `deadlines`.
constexpr std::size_t expired_monitors_token = 101;

/// Removing monitors walks the target's whole list, so only one new monitor in 64 does it. Fibonacci hashing spreads
/// those over all targets, even if they are monitored in a fixed rotation.
bool is_sweep_due() {
  static std::atomic<std::uint64_t> added{0};
  return (added.fetch_add(1, std::memory_order_relaxed) * 0x9E3779B97F4A7C15) >> 58 == 0;
}

} // namespace

class monitor_set::observer {
public:
  explicit observer(caf::actor_addr address) : address_(std::move(address)) {}

  /// Returns null after the actor has exited.
  caf::actor_addr address() const {
    const std::lock_guard lock(mutex_);
    return address_;
  }
  void expire() {
    const std::lock_guard lock(mutex_);
    address_ = nullptr;
  }

private:
  mutable std::mutex mutex_;
  caf::actor_addr address_;
};

class monitor_set::attachment final : public caf::attachable {
public:
  attachment(caf::actor_addr target, std::shared_ptr<observer> owner)
      : target_(std::move(target)), owner_(std::move(owner)) {}

  void actor_exited(const caf::error& reason, caf::execution_unit* context) override {
    if (const auto to = caf::actor_cast<caf::strong_actor_ptr>(owner_->address()))
      to->enqueue(caf::actor_cast<caf::strong_actor_ptr>(target_), caf::make_message_id(),
                  caf::make_message(caf::down_msg{target_, reason}), context);
  }
  bool matches(const token& wanted) override {
    if (wanted.subtype == expired_monitors_token) return !owner_->address();
    if (wanted.subtype != token::observer) return false;
    const auto& bond = *static_cast<const caf::default_attachable::observe_token*>(wanted.ptr);
    return bond.type == caf::default_attachable::monitor && bond.observer == owner_->address();
  }

private:
  caf::actor_addr target_;
  std::shared_ptr<observer> owner_;
};

void monitor_set::add(caf::scheduled_actor& self, caf::abstract_actor* target) {
  if (!target) return;
  if (!observer_) observer_ = std::make_shared<observer>(self.address());
  if (is_sweep_due()) target->detach(caf::attachable::token(expired_monitors_token, nullptr));
  target->attach(std::make_unique<attachment>(target->address(), observer_));
}

void monitor_set::clear() {
  if (observer_) observer_->expire();
}

} // namespace troupe::actors
