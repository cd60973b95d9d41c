#pragma once
#include "policies/diagnostics/inspector/node_result.hpp"
#include "policies/diagnostics/inspector/sample.hpp"

/// The response of /troupe/v1/inspect/actors/ID, and the parts that it shares with recordings.
namespace troupe::policies::inspection {

struct related_actor {
  std::optional<std::uint64_t> id{}; ///< Unset for the entry that stands for the actors on other nodes
  std::string name{};

  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("name", self.name);
  }
};

/// A message whose handler has finished.
struct recent_message {
  std::string type{};
  std::uint64_t sender = 0;
  std::string sender_name{};
  std::uint64_t age_ns = 0, queue_ns = 0, handler_ns = 0;
  std::string sender_node{}; ///< Empty for the receiver's node

  static void fields(auto& self, auto field) {
    field("type", self.type);
    field("sender", self.sender);
    field("senderName", self.sender_name);
    field("ageNs", self.age_ns);
    field("queueNs", self.queue_ns);
    field("handlerNs", self.handler_ns);
    field.omit_empty("senderNode", self.sender_node);
  }
};

struct thread_report {
  std::optional<std::vector<std::string>> stack{};
  std::string error{}; ///< The reason why the stack could not be read

  [[nodiscard]] bool empty() const { return !stack && error.empty(); }
  static void fields(auto& self, auto field) {
    field("stack", self.stack);
    field.omit_empty("error", self.error);
  }
};

struct stall_report {
  thread_report thread{};        ///< Only for a stuck handler
  std::string reason{}, cause{}; ///< Those of the health problem

  static void fields(auto& self, auto field) {
    field("stack", self.thread.stack);
    field.omit_empty("stackError", self.thread.error);
    field("reason", self.reason);
    field("cause", self.cause);
  }
};

/// An entry in the state of the actor "links".
struct link_state_report {
  std::uint64_t node = 0;
  std::string name{}, address{};
  bool up = false;
  std::string error{};

  static void fields(auto& self, auto field) {
    field("node", self.node);
    field("name", self.name);
    field("address", self.address);
    field("up", self.up);
    field("error", self.error);
  }
};

struct actor_sample_codec {
  [[nodiscard]] static api::json::object write(const actor_sample& actor);
  [[nodiscard]] static actor_sample read(const api::json::object& parent, std::string_view key);
};

struct actor_details {
  using actor_list = std::vector<related_actor>;

  actor_list children{};
  std::optional<actor_list> monitors{}, monitored_by{}, linked_with{}, awaits{}; ///< Unset if the actor has exited
  actor_sample actor{};
  std::uint64_t window_ns = 0; ///< The time that recent timings cover. It is 0 for an older release.
  std::vector<recent_message> last_messages{};
  std::optional<api::json::value> waiting{}; ///< The actor's own summary of its mailbox
  std::string waiting_error{};
  std::optional<api::json::value> state{}; ///< Each kind of actor chooses its own format.
  std::string state_error{};
  std::optional<stall_report> stall{};
  std::optional<thread_report> thread{}; ///< Set if the actor has its own thread, and has been blocked for long

  static void fields(auto& self, auto field) {
    field("children", self.children);
    field("monitors", self.monitors);
    field("monitoredBy", self.monitored_by);
    field("linkedWith", self.linked_with);
    field("asks", self.awaits);
    field.custom("actor", self.actor, actor_sample_codec());
    field("windowNs", self.window_ns);
    field("lastMessages", self.last_messages);
    field("waiting", self.waiting);
    field.omit_empty("waitingError", self.waiting_error);
    field("state", self.state);
    field.omit_empty("stateError", self.state_error);
    field("stall", self.stall);
    field("thread", self.thread);
  }
};

} // namespace troupe::policies::inspection
