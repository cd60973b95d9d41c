#include "actors/framework/base/scheduling.hpp"
#include "actors/framework/base/ticks.hpp"
#include <caf/actor_system.hpp>

// An actor's turn ends after 300 messages or about 10 ms. CAF limits only the number of messages, which lets an actor
// with slow handlers keep a thread for seconds.
//
// Requests do not run on the I/O thread. That suits a single client (caller_thread.hpp), but makes many clients wait
// for one CPU.

namespace troupe::actors {

namespace {
constinit thread_local wakeup_batch* open_wakeup_batch = nullptr;
} // namespace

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

void handover_scheduler::enqueue(caf::resumable* job) {
  if (open_wakeup_batch && &open_wakeup_batch->system_ == &system()) return open_wakeup_batch->jobs_.push_back(job);
  coordinator::enqueue(job);
}

} // namespace troupe::actors
