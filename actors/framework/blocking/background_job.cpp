#include "actors/framework/blocking/background_job.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/spawn.hpp"

namespace troupe::actors {

namespace {

struct background_job_state {
  static inline const char* name = "background_job";
};

void continue_in_owner(const caf::actor_addr& owner, std::function<void()> then) {
  // An actor runs a scheduled call only if it is also the sender.
  if (const auto alive = caf::actor_cast<caf::strong_actor_ptr>(owner))
    alive->enqueue(alive, caf::make_message_id(), make_envelope(scheduled_call{"job_done", std::move(then)}), nullptr);
}

} // namespace

void background_job::submit(caf::local_actor& owner, const environment& env, work next) {
  if (!env.threads()) return next()();
  latest_.set([run = std::move(next), cause = tracing::current()] {
    tracing::resume(cause, "job");
    tracing::set_work(tracing::category::disk);
    return run();
  });
  if (pending_->fetch_add(1) > 0) return;
  auto helper = [latest = latest_, pending = pending_,
                 address = owner.address()](stateful<background_job_state, task_actor::base>* self) {
    for (auto taken = pending->load(); taken > 0; taken = pending->fetch_sub(taken) - taken)
      continue_in_owner(address, latest.get()());
    self->quit();
    return no_messages();
  };
  fail_with(spawn_blocking(owner, env, std::move(helper)), owner.address());
}

} // namespace troupe::actors
