#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/blocking_actor.hpp"
#include "actors/framework/base/ticks.hpp"
#include "policies/framework/timer_alignment.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <limits>
#include <spdlog/spdlog.h>
#include <system_error>
#include <typeinfo>

namespace troupe::actors {

namespace {
constinit thread_local wakeup_batch* open_wakeup_batch = nullptr;
} // namespace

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

wakeup_batch::wakeup_batch(caf::actor_system& system)
    : system_(system), outer_(std::exchange(open_wakeup_batch, this)) {}

wakeup_batch::~wakeup_batch() {
  open_wakeup_batch = outer_;
  if (jobs_.empty()) return; // Other schedulers add no jobs.
  auto& workers = static_cast<handover_scheduler&>(system_.scheduler()).data();
  std::unique_lock lock(workers.mutex);
  for (auto* job : jobs_)
    workers.push(job);
  // Other workers wake while jobs are left, so that a slow handler does not delay the rest of the batch.
  for (auto left = jobs_.size(); left > 0 && !(workers.jobs.empty() && workers.unstarted.empty()); --left) {
    lock.unlock();
    workers.filled.notify_one();
    lock.lock();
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

void handover_scheduler::enqueue(caf::resumable* job) {
  if (open_wakeup_batch && &open_wakeup_batch->system_ == &system()) return open_wakeup_batch->jobs_.push_back(job);
  coordinator::enqueue(job);
}

void move_to_blocking_pool(caf::abstract_actor& detached) {
  static_assert(pooled_actor_flag != gradual_start_flag);
  if (!dynamic_cast<handover_scheduler*>(&detached.home_system().scheduler())) return;
  detached.unsetf(caf::abstract_actor::is_detached_flag);
  detached.setf(pooled_actor_flag);
}

caf::execution_unit* blocking_pool_of(const caf::abstract_actor& pooled) {
  return &static_cast<handover_scheduler&>(pooled.home_system().scheduler()).blocking();
}

void blocking_pool::start() { add_thread(); }

void blocking_pool::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  for (const auto& each : sleepers_)
    each->notify_one();
}

void blocking_pool::exec_later(caf::resumable* job) {
  std::unique_lock lock(mutex_);
  jobs_.push_back(job);
  unlock_and_wake(lock);
}

void blocking_pool::unlock_and_wake(std::unique_lock<std::mutex>& lock) {
  if (jobs_.empty() || is_waking_ || sleepers_.empty()) return lock.unlock();
  const auto next = std::move(sleepers_.back());
  sleepers_.pop_back();
  is_waking_ = true;
  lock.unlock();
  next->notify_one();
}

/// Requires the lock, except for the first thread.
void blocking_pool::add_thread() {
  system().inc_detached_threads();
  is_waking_ = true;
  try {
    std::thread([this] { run_thread(); }).detach();
  } catch (const std::system_error&) {
    is_waking_ = false;
    system().dec_detached_threads();
    throw;
  }
}

caf::resumable* blocking_pool::await_job(const sleeper& self) {
  std::unique_lock lock(mutex_);
  while (jobs_.empty()) {
    if (is_stopped_) return nullptr;
    sleepers_.push_back(self);
    const bool timed_out = self->wait_for(lock, idle_timeout) == std::cv_status::timeout;
    if (std::erase(sleepers_, self) == 0)
      is_waking_ = false;
    else if (timed_out && jobs_.empty() && !sleepers_.empty())
      return nullptr;
  }
  auto* job = jobs_.front();
  jobs_.pop_front();
  try {
    if (sleepers_.empty() && !is_waking_) add_thread();
  } catch (const std::system_error& thrown) {
    // Later jobs wait for a busy thread, which then tries again.
    spdlog::error("troupe: thread_not_started error={:?}", std::string_view(thrown.what()));
  }
  unlock_and_wake(lock);
  return job;
}

void blocking_pool::run_thread() {
  caf::detail::set_thread_name("caf.actor");
  const auto self = std::make_shared<std::condition_variable>();
  {
    const std::lock_guard lock(mutex_);
    is_waking_ = false;
  }
  // This unit passes the receivers of the actor's messages to the scheduler's workers.
  auto* const unit = system().dummy_execution_unit();
  while (auto* job = await_job(self)) {
    while (job->resume(unit, std::numeric_limits<std::size_t>::max()) == caf::resumable::resume_later)
      continue;
    caf::intrusive_ptr_release(job);
  }
  system().dec_detached_threads();
}

} // namespace troupe::actors
