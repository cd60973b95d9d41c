#pragma once
#include "actors/apiserver/sessions/node_link.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/spawn.hpp"
#include "net/streams/long_answer.hpp"

namespace troupe::actors::apiserver {

/// One `kubectl logs`: passes bytes from the kubelet to the connection as fast as the client reads.
struct log_session_state {
  static inline const char* name = "log";
  using self_pointer = stateful<log_session_state, output_session_actor::base>*;
  explicit log_session_state(self_pointer s) : self(s) {}

  task<> open();
  void data(const std::string& bytes);
  void drained();
  void close();

  self_pointer self;
  session_config config;
  caf::actor peer;
  net::streams::long_answer stream; ///< empty until the kubelet has answered
  std::string early;               ///< lines that came before that answer
  bool ended = false;              ///< the kubelet's end has sent everything
  std::uint32_t owed = 0; ///< bytes passed on whose credit was not granted yet
};

output_session_actor::behavior_type log_session(log_session_state::self_pointer self, session_config config);

} // namespace troupe::actors::apiserver
