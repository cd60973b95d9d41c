#pragma once
#include "policies/diagnostics/inspector/node_result.hpp"

/// The message flows between actors, components and nodes. Each node reports what its actors have received.
namespace troupe::policies::inspection {

struct flow_actor {
  std::uint64_t id = 0;
  std::string name{}, kind{}, component{};

  static void fields(auto& self, auto field) {
    field("id", self.id);
    field("name", self.name);
    field("kind", self.kind);
    field("component", self.component);
  }
};

/// The messages that one actor has received from one sender.
struct received_messages {
  std::uint64_t receiver = 0, sender = 0;
  std::string sender_kind{};
  std::uint64_t count = 0, bytes = 0, queue_ns = 0;
  std::string last_type{};
  std::string sender_node{}; ///< Empty for the receiver's node

  static void fields(auto& self, auto field) {
    field("receiver", self.receiver);
    field("sender", self.sender);
    field("senderKind", self.sender_kind);
    field("count", self.count);
    field("bytes", self.bytes);
    field("queueNs", self.queue_ns);
    field("type", self.last_type);
    field.omit_empty("senderNode", self.sender_node);
  }
};

struct link_measurement {
  std::string peer{};
  std::uint64_t round_trip_ns = 0, round_trip_max_ns = 0; ///< 0 until they are measured
  bool timed_out = false;                                 ///< The latest round trip is only a lower bound.
  std::uint64_t bytes_per_second = 0;

  static void fields(auto& self, auto field) {
    field("peer", self.peer);
    field("roundTripNs", self.round_trip_ns);
    field("roundTripMaxNs", self.round_trip_max_ns);
    field("timedOut", self.timed_out);
    field("bytesPerSecond", self.bytes_per_second);
  }
};

/// A node's report for a `flows_query`.
struct flow_report {
  std::uint64_t window_ns = 0; ///< The time that `received` covers
  std::vector<flow_actor> actors{};
  std::vector<received_messages> received{};
  std::vector<link_measurement> links{};

  static void fields(auto& self, auto field) {
    field("windowNs", self.window_ns);
    field("actors", self.actors);
    field("received", self.received);
    field("links", self.links);
  }
};

/// A node, a component on a node, or an actor.
struct flow_end {
  std::string node{}, component{}, actor{};
  std::uint64_t id = 0;

  auto operator<=>(const flow_end&) const = default;
  static void fields(auto& self, auto field) {
    field("node", self.node);
    field.omit_empty("component", self.component);
    field.omit_empty("actor", self.actor);
    if (!self.actor.empty()) field("id", self.id);
  }
};

struct message_flow {
  flow_end from{}, to{};
  double messages_per_second = 0;
  double bytes_per_second = 0; ///< 0 within a node, where messages are not serialized
  std::uint64_t queue_mean_ns = 0;
  std::string type{}; ///< The last type from the busiest sender

  static void fields(auto& self, auto field) {
    field("from", self.from);
    field("to", self.to);
    field("messagesPerSecond", self.messages_per_second);
    field.null_if_zero("bytesPerSecond", self.bytes_per_second);
    field("queueMeanNs", self.queue_mean_ns);
    field("type", self.type);
  }
};

/// A link, as one of its ends measures it.
struct flow_link {
  std::string node{};
  link_measurement measured{};

  static void fields(auto& self, auto field) {
    field("node", self.node);
    field("peer", self.measured.peer);
    field.write_only("up", true);
    field("timedOut", self.measured.timed_out);
    field("bytesPerSecond", self.measured.bytes_per_second);
    field.null_if_zero("roundTripNs", self.measured.round_trip_ns);
    field.null_if_zero("roundTripMaxNs", self.measured.round_trip_max_ns);
  }
};

struct flow_node {
  std::uint64_t id = 0;
  std::string name{}, error{};

  static void fields(auto& self, auto field) {
    field("node", self.id);
    field("name", self.name);
    field.omit_empty("error", self.error);
  }
};

/// The response of /troupe/v1/inspect/flows.
struct flow_graph {
  std::vector<message_flow> flows{}; ///< Busiest first
  std::vector<flow_link> links{};    ///< Slowest first
  std::vector<flow_node> nodes{};

  static void fields(auto& self, auto field) {
    field("flows", self.flows);
    field("links", self.links);
    field("nodes", self.nodes);
  }
};

/// `level` is "component" or "node"; any other value selects actors.
[[nodiscard]] flow_graph join_flows(const node_results<flow_report>& results, std::string_view level);

/// Keeps the flows and links that have `node` at one end.
void select_flows(flow_graph& graph, std::string_view node);

/// Returns a line for each of the slowest links. One late probe is not enough if the other end measures no delay.
[[nodiscard]] std::string slow_links_text(const flow_graph& graph);

/// Formats the links, and at most `rows_max` flows unless that is 0.
[[nodiscard]] std::string flows_text(const flow_graph& graph, std::size_t rows_max);

} // namespace troupe::policies::inspection
