#pragma once
#include "policies/diagnostics/inspector/node_result.hpp"
#include <chrono>

/// The messages that `troupe inspect trace` and `troupe inspect drain` show. Their contents are never included.
namespace troupe::policies::inspection {

/// The sender or the receiver of a message.
struct message_party {
  std::uint64_t id = 0; ///< 0 for a thread that is not an actor
  std::string name{};
  std::string role{};
  std::string node{}; ///< Empty for the reporting node

  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("name", self.name);
    field.omit_empty("role", self.role);
    field.omit_empty("node", self.node);
  }
};

struct message_record {
  std::int64_t at_ns = 0;
  std::optional<message_party> receiver{}, sender{};
  std::string type{};
  std::string kind{};                 ///< "message", "request" or "answer"
  std::vector<std::string> objects{}; ///< The names of the first few API objects in the message
  std::uint64_t elements = 0;         ///< The number of all those objects
  std::uint64_t bytes = 0;
  std::optional<std::uint64_t> waited_ns{};
  std::optional<std::uint64_t> handled_ns{}; ///< Unset for a message that was drained

  static void fields(auto& self, auto field) {
    field("atNs", self.at_ns);
    field("receiver", self.receiver);
    field("sender", self.sender);
    field("type", self.type);
    field("kind", self.kind);
    field.omit_empty("objects", self.objects);
    field.omit_empty("elements", self.elements);
    field.omit_empty("bytes", self.bytes);
    field("waitedNs", self.waited_ns);
    field("handledNs", self.handled_ns);
  }
};

/// A node's report for a `trace_query` or a `drain_query`: the messages since the previous query.
struct message_report {
  std::optional<std::uint64_t> receivers{}; ///< The actors that match the trace's filter, if it selects actors
  std::string error{};
  std::string done{};                   ///< As in `action_report`
  std::optional<std::int64_t> now_ns{}; ///< On the clock of the messages. Unset, like the rest, if nothing is active.
  std::vector<message_record> messages{};
  std::optional<std::uint64_t> dropped{}, unseen{}; ///< Only for a trace
  std::optional<bool> over{};                       ///< Only for a drain: the mailbox is empty.

  static void fields(auto& self, auto field) {
    field("receivers", self.receivers);
    field.omit_empty("error", self.error);
    field.omit_empty("done", self.done);
    field("nowNs", self.now_ns);
    if (!self.now_ns) return;
    field("messages", self.messages);
    field("dropped", self.dropped);
    field("unseen", self.unseen);
    field("over", self.over);
  }
};

/// A message whose `at_ns` counts from the Unix epoch on the client's clock.
struct timeline_entry {
  message_record message{};
  std::string time{}; ///< The same instant in RFC 3339 format
  std::string node{};

  static void fields(auto& self, auto field) {
    message_record::fields(self.message, field);
    field("time", self.time);
    field("node", self.node);
  }
};

struct message_timeline {
  std::vector<timeline_entry> entries; ///< Oldest first
  std::uint64_t dropped = 0;           ///< They matched the filter, but exceeded the rate limit.
  std::uint64_t unseen = 0;            ///< They were not compared with the filter.
};

/// Orders the messages of all nodes by their age, because the nodes' clocks are not comparable.
[[nodiscard]] message_timeline merge_messages(const node_results<message_report>& results,
                                              std::chrono::system_clock::time_point now);

/// Returns false if no node that responded has a matching actor, so the trace would stay empty.
[[nodiscard]] bool may_have_receivers(const node_results<message_report>& results);

/// Formats a line of `troupe inspect trace`.
[[nodiscard]] std::string timeline_entry_text(const timeline_entry& entry);

/// Returns the number of messages per second that a trace may record.
[[nodiscard]] std::uint32_t trace_rate(std::uint64_t requested, std::uint32_t rate_max);

} // namespace troupe::policies::inspection
