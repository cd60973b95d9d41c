#include "actors/framework/base/blocking_actor.hpp"
#include "actors/framework/base/scheduling.hpp"
#include <caf/actor_system.hpp>
#include <limits>
#include <spdlog/spdlog.h>
#include <system_error>

namespace troupe::actors {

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
