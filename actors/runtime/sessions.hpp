#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/runtime/embedded/change_notifier.hpp"
#include "actors/runtime/embedded/io_thread.hpp"
#include "actors/runtime/embedded/pump.hpp"
#include "actors/runtime/interface/interface.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "policies/runtime/session_limits.hpp"
#include <caf/actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <memory>

namespace troupe::actors::runtime {

/// Makes the pump of a session, on the io thread.
using make_pump = std::function<std::shared_ptr<pump>(weak_handle<> session)>;

using pump_session_actor = stream_end_actor::extend<
  /// The pump has output or credit, or has finished.
  caf::reacts_to<event_atom, pump_event>>;

struct session_state {
  static inline const char* name = "session";
  using self_pointer = stateful<session_state, pump_session_actor::base>*;
};

/// The node's end of one session: translates between the protocol of actors/framework/streams and a pump. Ends with its
/// client.
pump_session_actor::behavior_type session(session_state::self_pointer self, std::shared_ptr<io_thread> io,
                                          make_pump make, caf::actor client);

/// The Status documents that end exec and attach.
[[nodiscard]] std::string success_status();
[[nodiscard]] std::string exit_status(const std::vector<std::string>& command, int code);
[[nodiscard]] std::string failure_status(std::string_view why);

struct sessions_state {
  static inline const char* name = "sessions";
  using self_pointer = stateful<sessions_state, session_actor::base>*;

  policies::oci::session_limits limits;
  /// The class and the pod of each session, by its actor
  std::map<caf::actor_id, std::pair<policies::oci::session_class, std::string>> open;
};

/// What the makers of pumps need. Shared by all sessions of a runtime.
struct session_context {
  layout where; ///< the state of containers, and their exits
  std::function<std::string(const std::string& sandbox)> network; ///< path of its network namespace
  /// Opens exec and attach; called on the io thread.
  std::function<std::shared_ptr<pump>(const session_request&, weak_handle<> session)> command;
  std::shared_ptr<io_thread> io;
  std::shared_ptr<change_notifier> notifier;
  environment_ptr env;
};

/// Spawns one actor per session; each ends with its client.
session_actor::behavior_type sessions(sessions_state::self_pointer self, std::shared_ptr<session_context> context);

/// The makers, called on the io thread. What cannot be opened gives a pump that says so on `status` and ends.
[[nodiscard]] std::shared_ptr<pump> open_forward(const session_context& c, const session_request& r, weak_handle<> s);
[[nodiscard]] std::shared_ptr<pump> open_logs(const session_context& c, const session_request& r, weak_handle<> s);

/// Ends at once with a text on `status`.
[[nodiscard]] std::shared_ptr<pump> failed_session(weak_handle<> session, std::string status);

} // namespace troupe::actors::runtime
