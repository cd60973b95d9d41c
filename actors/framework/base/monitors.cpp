#include "actors/framework/base/monitors.hpp"
#include <atomic>
#include <caf/default_attachable.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/system_messages.hpp>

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

class monitor_set::attachment final : public caf::attachable {
public:
  attachment(caf::actor_addr target, std::weak_ptr<caf::actor_addr> owner)
      : target_(std::move(target)), owner_(std::move(owner)) {}

  void actor_exited(const caf::error& reason, caf::execution_unit* context) override {
    if (const auto to = caf::actor_cast<caf::strong_actor_ptr>(owner_address()))
      to->enqueue(caf::actor_cast<caf::strong_actor_ptr>(target_), caf::make_message_id(),
                  caf::make_message(caf::down_msg{target_, reason}), context);
  }
  bool matches(const token& wanted) override {
    if (wanted.subtype == expired_monitors_token) return owner_.expired();
    if (wanted.subtype != token::observer) return false;
    const auto& bond = *static_cast<const caf::default_attachable::observe_token*>(wanted.ptr);
    return bond.type == caf::default_attachable::monitor && bond.observer == owner_address();
  }

private:
  caf::actor_addr owner_address() const {
    const auto address = owner_.lock();
    return address ? *address : caf::actor_addr();
  }

  caf::actor_addr target_;
  std::weak_ptr<caf::actor_addr> owner_;
};

void monitor_set::add(caf::scheduled_actor& self, caf::abstract_actor* target) {
  if (!target) return;
  if (!observer_) observer_ = std::make_shared<caf::actor_addr>(self.address());
  if (is_sweep_due()) target->detach(caf::attachable::token(expired_monitors_token, nullptr));
  target->attach(std::make_unique<attachment>(target->address(), observer_));
}

void monitor_set::clear() { observer_.reset(); }

} // namespace troupe::actors
