#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/task.hpp"
#include <type_traits>

namespace troupe::actors {

namespace internal {
task<> run_on_blocking_thread(actor_core& caller, const environment& env, caf::timespan timeout,
                              std::function<void()> work);
} // namespace internal

/// Runs `work` on another thread, while the calling actor handles other messages. Yields its result, or rethrows its
/// exception. After the timeout, it throws `request_error`. `work` can outlive that and the actor, so it must own
/// everything that it uses. Each call takes a thread, so limit concurrent calls, for example with `task_lanes`.
template <class Work>
task<std::invoke_result_t<Work>> blocking_call(actor_core& caller, const environment& env, caf::timespan timeout,
                                               Work work) {
  const auto result = std::make_shared<std::optional<std::invoke_result_t<Work>>>();
  std::function<void()> store_result = [result, work = std::move(work)] { result->emplace(work()); };
  co_await internal::run_on_blocking_thread(caller, env, timeout, std::move(store_result));
  co_return std::move(result->value());
}

} // namespace troupe::actors
