#pragma once
#include "actors/framework/base/fitness.hpp"
#include "actors/framework/base/memory.hpp"
#include "actors/framework/base/step_board.hpp"
#include "policies/api/resource.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/time.hpp"
#include <atomic>
#include <caf/fwd.hpp>
#include <caf/spawn_options.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <random>

namespace troupe::actors {

/// Generator that a component gets at spawn. Never seeded from anything but the environment.
using random_source = std::mt19937_64;

/// What components take from the world outside: the wall clock, chance, and whether blocking work may have a thread.
/// One per process (or simulated host), shared by all of its actors; all members are thread safe.
class environment {
public:
  struct config {
    std::uint64_t seed = 0;
    std::function<api::time_point()> wall_clock; ///< UTC
    bool threads = true; ///< false: blocking actors run inline, for simulation and tests
    std::function<std::string()> clock_problem{}; ///< Null if `wall_clock` is not a `guarded_clock`
  };
  explicit environment(config c);

  /// The operating system's clock and a random seed.
  [[nodiscard]] static std::shared_ptr<environment> production();
  /// Virtual time read from `clock` (a test clock that starts at its epoch), at `start` in UTC.
  [[nodiscard]] static std::shared_ptr<environment> simulated(std::uint64_t seed, caf::actor_system& system,
                                                              api::time_point start);

  /// On a node, this ignores implausible steps of the host's clock.
  [[nodiscard]] api::time_point now() const { return wall_clock_(); }
  /// Returns why `now` is only an estimate, or an empty string. An estimate must not date certificates or backups.
  [[nodiscard]] std::string clock_problem() const { return clock_problem_ ? clock_problem_() : std::string(); }
  /// A new generator. With the same seed, the n-th call gives the same generator in every run.
  [[nodiscard]] random_source random();
  [[nodiscard]] bool threads() const noexcept { return threads_; }
  /// Never null. A node sets its limit before it opens the store or starts an actor.
  [[nodiscard]] const std::shared_ptr<memory_budget>& memory() const noexcept { return memory_; }
  /// Never null.
  [[nodiscard]] const std::shared_ptr<host_fitness>& fitness() const noexcept { return fitness_; }
  /// The resource types that the process serves just now. `actors/apiserver/types` replaces them; who has to do
  /// something about new ones follows it.
  [[nodiscard]] policies::schema::registry_ptr types() const { return types_.load(std::memory_order_acquire); }
  void serve(policies::schema::registry_ptr types) { types_.store(std::move(types), std::memory_order_release); }

  /// Notes what happens to an object just now, for who follows its way.
  void note(const api::group_resource& type, const api::object_key& key, policies::inspection::stage what,
            std::string_view who, std::string_view detail = {}, std::int64_t revision = 0) {
    steps_.note(api::storage_key(type, key), now(), what, revision, who, detail);
  }
  [[nodiscard]] step_board& steps() noexcept { return steps_; }

private:
  std::uint64_t seed_;
  std::atomic<std::uint64_t> drawn_{0};
  std::function<api::time_point()> wall_clock_;
  std::function<std::string()> clock_problem_;
  bool threads_;
  std::atomic<policies::schema::registry_ptr> types_{policies::schema::registry::shared_builtin()};
  step_board steps_;
  std::shared_ptr<memory_budget> memory_ = std::make_shared<memory_budget>();
  std::shared_ptr<host_fitness> fitness_ = std::make_shared<host_fitness>();
};

using environment_ptr = std::shared_ptr<environment>;

/// Spawns an actor that blocks (disk, child processes, name look-ups). It has a thread to itself while it has messages,
/// or runs inline if the environment has no threads. Other actors reuse the thread, so a handler must not change its
/// namespaces, priority or signal mask. An actor that others hold after shutdown must quit by itself.
template <class Spawner, class... Ts> auto spawn_blocking(Spawner& parent, const environment& env, Ts&&... xs) {
  if (env.threads()) return parent.template spawn<caf::detached>(std::forward<Ts>(xs)...);
  return parent.spawn(std::forward<Ts>(xs)...);
}

} // namespace troupe::actors
