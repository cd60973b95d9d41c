#pragma once
#include <caf/fwd.hpp>
#include <caf/invoke_message_result.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::actors {

struct probe;

/// What CAF lets only an actor itself see. Every kind of actor has one of these.
struct insight {
  /// Whether that one monitors the actor, or is linked to it. From any thread.
  bool (*observed_by)(caf::local_actor& self, const caf::actor_addr& who, bool by_link);
  /// Tells each message that waits, also those that it holds back. By its own thread alone.
  void (*each_waiting)(caf::local_actor& self, const std::function<void(const caf::mailbox_element&)>& tell);
  /// Whether the actor holds back all messages until a response arrives.
  bool (*awaits_response)(caf::local_actor& self);
};

/// Whom an actor has to do with, by their ids. Who observes it from another process is not known here.
struct bonds {
  std::vector<std::uint64_t> monitors, monitored_by, linked_with;
  std::vector<std::uint64_t> asks; ///< to whom its latest requests went in this process
  bool asks_elsewhere = false;     ///< some of these went to other processes
};
[[nodiscard]] bonds bonds_of(const caf::actor& who);

/// `(waiting_atom)` asks an actor what waits in its mailbox; it answers without its behavior, also while it is paused.
/// The answer is a JSON list of types with their numbers, the most frequent first. Call `expect_question` before.
using waiting_atom = caf::atom_constant<caf::atom("waiting")>;
void expect_question(const caf::actor& to);
/// Answers that question; nothing for any other message.
[[nodiscard]] std::optional<caf::invoke_message_result> answer_question(probe& p, caf::mailbox_element& mail);

} // namespace troupe::actors
