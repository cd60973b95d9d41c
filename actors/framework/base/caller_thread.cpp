#include "actors/framework/base/caller_thread.hpp"
#include <caf/actor_system.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

namespace troupe::actors {

void caller_thread::exec_later(caf::resumable* woken) {
  for (auto& each : ours_) {
    if (each == nullptr) each = woken;
    if (each == woken) return woken_.push_back(woken);
  }
  system().scheduler().enqueue(woken);
}

/// What a worker of CAF's scheduler does with its jobs.
void caller_thread::run() {
  for (int turns = 0; !woken_.empty(); ++turns) {
    auto* job = std::exchange(woken_.front(), nullptr);
    woken_.pop_front();
    if (turns >= upto_.turns) {
      system().scheduler().enqueue(job);
      continue;
    }
    switch (job->resume(this, upto_.messages)) {
      case caf::resumable::resume_later: woken_.push_back(job); break;
      case caf::resumable::shutdown_execution_unit: break; // Only meant for workers.
      case caf::resumable::done:
      case caf::resumable::awaiting_message: caf::intrusive_ptr_release(job); break;
    }
  }
}

} // namespace troupe::actors
