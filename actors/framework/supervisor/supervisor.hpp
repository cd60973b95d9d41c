#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "actors/framework/base/spawn.hpp"
#include "policies/framework/supervision/restart.hpp"
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::supervisor {

/// How a supervisor makes one of its children, and when it makes it again.
struct child_spec {
  std::string name;
  /// Spawns the child below the supervisor; called at start and for each restart. What the child offers to the
  /// directory it offers itself. A null handle: what it needs is not there yet, which counts as a failure.
  std::function<any_actor(caf::event_based_actor* parent)> make;
  policies::supervision::restart_config restart{.rule = policies::supervision::restart_rule::always};
  /// When the list of children is replaced, a child keeps running if its name and this value stay the same.
  std::string variant{};
  /// Restarts the child, also if it has finished, so that `make` reads a `reloadable` value again. May be null.
  std::shared_ptr<change_signal> restart_on{};
};

/// Returns a child that is spawned as `function(self, arguments...)`.
template <class Function, class... Arguments>
child_spec child_of(std::string name, Function function, Arguments... arguments) {
  return {.name = std::move(name), .make = [function, arguments...](caf::event_based_actor* parent) {
            return parent->spawn(function, arguments...);
          }};
}

/// What is made again when a child has ended.
enum class restart_scope : std::uint8_t {
  one,  ///< that child
  rest, ///< also all after it in start order, which hold its handle: they end first, and start again behind it
};

struct supervisor_config {
  std::string name;
  std::vector<child_spec> children; ///< in start order
  caf::timespan grace{std::chrono::seconds(5)}; ///< for one child to end by itself
  restart_scope scope = restart_scope::one;
  /// Children that are made when somebody looks for the role of their name; nothing for names that it does not know.
  /// The supervisor has to be the directory's maker of such roles.
  std::function<std::optional<child_spec>(const std::string& role)> on_demand = nullptr;
};

struct supervisor_state {
  static inline const char* name = "supervisor";
  using self_pointer = stateful<supervisor_state>*;
  explicit supervisor_state(self_pointer s) : self(s) {}

  enum class phase : std::uint8_t {
    away,    ///< not to be started
    running,
    ending,  ///< it has to make room for the restart of one before it
    waiting, ///< for its delay
    due,     ///< to be started as soon as all before it are there
    retiring, ///< It is no longer listed, and is stopping.
  };
  struct child {
    child_spec spec;
    phase now = phase::due;
    caf::actor handle; ///< null while it is away
    policies::supervision::restart_history history;
    std::string last_error;
    std::shared_ptr<void> subscription{}; ///< To `spec.restart_on`
  };
  void start(std::size_t index);
  void start_due();
  void demand(const std::string& role);
  void add(child_spec spec);
  void replace(const std::vector<child_spec>& wanted);
  void end(child& c);
  void end_rest(std::size_t index);
  void down(const caf::down_msg& msg);
  void failed(std::size_t index, policies::supervision::exit_kind how, std::string why);
  /// Somebody wants a child made anew, which is no failure. False if it does not run.
  bool renew(std::uint64_t id, const std::string& why);
  void reload(std::size_t index);
  void stop_next();

  self_pointer self;
  supervisor_config config;
  std::vector<child> children;
  std::vector<response_promise<void>> replacing; ///< Delivered when the new children have started
  bool stopping = false;
  caf::error outcome;           ///< with which it ends: why it gave up
  std::uint64_t stop_round = 0; ///< dates the grace timer
};

/// Starts the children in order, and failed ones again as policies/framework/supervision decides. On `stop_atom`, an
/// exit request or giving one up, it ends them in reverse order, one by one: exit, grace, kill; and quits when all are
/// gone. Supervisors may be children of supervisors: one with the scope `rest` holds what belongs together.
/// `(restart_atom, id of a child, why)` makes a child anew, without counting it as a failure, and is answered with
/// whether it was there. `(changed_atom, shared<std::vector<child_spec>>)` replaces the list of children: it stops
/// those that are not in the new list, then starts the new ones, and then responds.
caf::behavior supervisor(supervisor_state::self_pointer self, supervisor_config config);

} // namespace troupe::actors::supervisor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<std::vector<troupe::actors::supervisor::child_spec>>)
