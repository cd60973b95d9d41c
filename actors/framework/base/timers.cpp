#include "actors/framework/base/timers.hpp"
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/stamp.hpp"
#include <caf/actor_clock.hpp>
#include <caf/scheduled_actor.hpp>

namespace troupe::actors {

void actor_timer::restart(caf::timespan delay) {
  pending_ = std::make_shared<bool>();
  owner_.after(call_.name, delay, [this, pending = std::weak_ptr(pending_)] {
    if (pending.expired()) return tracing::discard_span();
    cancel();
    const auto callback = call_.run; // It may destroy this timer.
    callback();
  });
}

void actor_timer::start(caf::timespan delay) {
  if (!pending_) restart(delay);
}

void timer_table::add(caf::scheduled_actor& self, caf::timespan delay, caf::message_id id, caf::message content,
                      const tracing::context& cause) {
  auto mail = make_mail(nullptr, id, std::move(content)); // A sender would keep the actor alive.
  auto& stamp = *stamp_of(*mail);
  stamp.sender = {self.id(), "timer"};
  stamp.cause = cause;
  stamp.wait = tracing::category::timer;
  stamp.is_resolved = true;
  const auto timeout = self.new_request_id(caf::message_priority::normal).response_id();
  {
    const std::lock_guard lock(mutex_);
    pending_.emplace(timeout.integer_value(), std::move(mail));
  }
  auto& clock = self.clock();
  clock.set_request_timeout(clock.now() + delay, &self, timeout);
}

void timer_table::substitute(caf::scheduled_actor& self, caf::mailbox_element_ptr& mail) {
  if (!mail->mid.is_response() || mail->sender.get() != self.ctrl()) return;
  std::unique_lock lock(mutex_);
  const auto due = pending_.extract(mail->mid.integer_value());
  lock.unlock();
  if (!due) return;
  due.mapped()->sender = std::move(mail->sender);
  mail = std::move(due.mapped());
}

void timer_table::clear() {
  decltype(pending_) dropped; // A message's destructor can send messages, so it runs without the lock.
  const std::lock_guard lock(mutex_);
  dropped.swap(pending_);
}

} // namespace troupe::actors
