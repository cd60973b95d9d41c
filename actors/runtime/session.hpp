#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/runtime/embedded/io_thread.hpp"
#include "actors/runtime/embedded/pump.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <caf/actor.hpp>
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

} // namespace troupe::actors::runtime
