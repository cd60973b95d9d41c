#pragma once
#include "actors/diagnostics/chaos/app_faults.hpp"
#include "actors/diagnostics/chaos/interface.hpp"
#include "actors/diagnostics/chaos/means.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/diagnostics/chaos/order.hpp"
#include "policies/text/error.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <map>

namespace troupe::actors::chaos {

struct chaos_config {
  std::string node_ip; ///< a node that shares its address with others can't lose them
  std::shared_ptr<seams> where;
  means how;
  /// An answer has so long to get out before the process stands still or ends.
  std::chrono::milliseconds farewell{300};
};

struct chaos_state {
  static inline const char* name = "chaos";
  using self_pointer = stateful<chaos_state, chaos_actor::base>*;
  explicit chaos_state(self_pointer s) : self(s), retry_undo(s->core(), "retry_undo", [this] { reconcile(); }) {}
  ~chaos_state() { heal(); } ///< Nothing that it has begun outlives it.

  [[nodiscard]] api::json::object answer(const api::json::object& question);
  [[nodiscard]] error_or<> begin(const policies::chaos::order& what, const std::string& by);
  /// What an answer could not get out of: it begins after that.
  void begin_late(std::uint64_t number);
  void end(std::uint64_t number);
  void heal();
  /// Applies the faults on selectors to a new pod. Tries all of them, and returns the last error.
  [[nodiscard]] error_or<> apply_to_new_pod(const api::json::object& pod);
  /// Undoes abandoned faults, and lists the active ones as health problems. It follows each change.
  void reconcile();

  struct fault {
    policies::chaos::order what;
    std::string by;
    std::chrono::steady_clock::time_point until;
  };
  self_pointer self;
  chaos_config config;
  random_source chance;
  std::map<std::uint64_t, fault> under_way; ///< by number
  app_faults on_apps;
  std::uint64_t last = 0;
  health::reporter problems;
  std::map<std::string, std::string> reported; ///< The causes of FaultInjected, by subject
  actor_timer retry_undo;

private:
  void end_after(std::chrono::milliseconds delay, std::uint64_t number);
  [[nodiscard]] error_or<> begin_entry(const app_faults::entry& entry);
  [[nodiscard]] api::json::object begin_on_app(const api::json::object& question, const std::string& by);
  /// Makes disk and clock as wrong as the faults that are under way want.
  void adjust() const;
  void slow_actors(const policies::chaos::order& what, std::chrono::milliseconds each) const;
};

/// `chaos(self, env, directory, config)`. Blocks for as long as its means do.
chaos_actor::behavior_type chaos(chaos_state::self_pointer self, environment_ptr env,
                                 directory::directory_actor directory, chaos_config config);

} // namespace troupe::actors::chaos
