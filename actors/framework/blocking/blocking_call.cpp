#include "actors/framework/blocking/blocking_call.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/response.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"

namespace troupe::actors::internal {

namespace {

using blocking_call_actor = caf::typed_actor<
    /// Does the work, and exits.
    caf::replies_to<run_atom>::with<void>>;

struct blocking_call_state {
  static inline const char* name = "blocking_call";
};

blocking_call_actor::behavior_type run_once(stateful<blocking_call_state, blocking_call_actor::base>* self,
                                            const std::function<void()>& work,
                                            const std::shared_ptr<std::exception_ptr>& thrown) {
  return {[self, work, thrown](run_atom) {
    tracing::set_work(tracing::category::outside);
    try {
      work();
    } catch (...) {
      *thrown = std::current_exception();
    }
    self->quit();
  }};
}

} // namespace

task<> run_on_blocking_thread(actor_core& caller, const environment& env, caf::timespan timeout,
                              std::function<void()> work) {
  const auto thrown = std::make_shared<std::exception_ptr>();
  const auto worker = spawn_blocking(caller.self(), env, run_once, std::move(work), thrown);
  co_await send_request(caller, worker, timeout, run_atom::value);
  if (*thrown) std::rethrow_exception(*thrown);
}

} // namespace troupe::actors::internal
