#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/ticks.hpp"
#include "policies/framework/timer_alignment.hpp"
#include <algorithm>
#include <typeinfo>

namespace troupe::actors {

caf::timespan tick_delay(caf::actor_clock& clock, caf::timespan period) {
  if (typeid(clock) != typeid(coalescing_clock) || !static_cast<coalescing_clock&>(clock).is_coalescing())
    return period;
  return policies::aligned_period(clock.now().time_since_epoch(), period);
}

bool coalescing_clock::is_coalescing() {
  const std::lock_guard lock(mutex_);
  return schedule_.size() < coalesced_max;
}

template <class Insert> void coalescing_clock::add(time_point due, Insert insert) {
  {
    const std::lock_guard lock(mutex_);
    if (is_stopped_) return;
    insert();
    if (due >= sleeps_until_) return;
    sleeps_until_ = time_point::min();
  }
  changed_.notify_one();
}

void coalescing_clock::set_ordinary_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type,
                                            std::uint64_t id) {
  add(due, [&] { new_schedule_entry<ordinary_timeout>(due, self->ctrl(), type, id); });
}

void coalescing_clock::set_multi_timeout(time_point due, caf::abstract_actor* self, caf::atom_value type,
                                         std::uint64_t id) {
  add(due, [&] { new_schedule_entry<multi_timeout>(due, self->ctrl(), type, id); });
}

void coalescing_clock::set_request_timeout(time_point due, caf::abstract_actor* self, caf::message_id id) {
  add(due, [&] { new_schedule_entry<request_timeout>(due, self->ctrl(), id); });
}

void coalescing_clock::schedule_message(time_point due, caf::strong_actor_ptr to, caf::mailbox_element_ptr mail) {
  add(due, [&] { new_schedule_entry<actor_msg>(due, std::move(to), std::move(mail)); });
}

void coalescing_clock::schedule_message(time_point due, caf::group to, caf::strong_actor_ptr from, caf::message body) {
  add(due, [&] { new_schedule_entry<group_msg>(due, std::move(to), std::move(from), std::move(body)); });
}

// An actor cancels only its own timeouts, while it runs. So none of these releases its last reference under the lock.
void coalescing_clock::cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) {
  const std::lock_guard lock(mutex_);
  handle(ordinary_timeout_cancellation(self->id(), type));
}

void coalescing_clock::cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) {
  const std::lock_guard lock(mutex_);
  handle(request_timeout_cancellation(self->id(), id));
}

void coalescing_clock::cancel_timeouts(caf::abstract_actor* self) {
  const std::lock_guard lock(mutex_);
  handle(timeouts_cancellation(self->id()));
}

void coalescing_clock::cancel_all() {
  schedule_map dropped; // An actor's destructor calls the clock, so it runs without the lock.
  const std::lock_guard lock(mutex_);
  actor_lookup_.clear();
  dropped.swap(schedule_);
}

bool coalescing_clock::await_due() {
  std::unique_lock lock(mutex_);
  while (!is_stopped_) {
    const auto next = schedule_.empty() ? time_point::max() : schedule_.begin()->first;
    const auto current = now();
    if (next <= current) return true;
    // The timers that have just fired are about to be set again, some for the next second. That must not wake it.
    const time_point tick = std::chrono::floor<std::chrono::seconds>(current) + std::chrono::seconds(1);
    const auto until = sleeps_until_ = std::min(next, tick);
    changed_.wait_until(lock, until);
    sleeps_until_ = time_point::min();
  }
  return false;
}

coalescing_clock::unique_delayed_event_ptr coalescing_clock::take_due() {
  const std::lock_guard lock(mutex_);
  if (schedule_.empty() || schedule_.begin()->first > now()) return nullptr;
  auto due = std::move(schedule_.extract(schedule_.begin()).mapped());
  if (due->backlink != actor_lookup_.end()) actor_lookup_.erase(due->backlink);
  return due;
}

void coalescing_clock::fire_batch() {
  constexpr int batch_max = 128;
  for (int i = 0; i < batch_max; ++i) {
    const auto due = take_due();
    if (!due) break;
    ship(*due);
  }
}

void coalescing_clock::start(caf::actor_system& system) {
  thread_ = std::thread([this, &system] {
    caf::detail::set_thread_name("caf.clock");
    while (await_due()) {
      const wakeup_batch batch(system);
      fire_batch();
    }
  });
}

void coalescing_clock::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  changed_.notify_one();
  thread_.join();
  cancel_all();
}

} // namespace troupe::actors
