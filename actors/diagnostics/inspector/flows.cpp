#include "actors/diagnostics/inspector/flows.hpp"
#include "actors/framework/base/vitals.hpp"

namespace troupe::actors::inspector {

json::object report_flows(inspector_state& state, const json::object&) {
  const auto node = state.local().sample(true);
  json::array names, received, connections;
  for (const auto& actor : node.actors) {
    names.push_back(json::object{
        {"id", actor.id}, {"name", actor.shown_name()}, {"kind", actor.name}, {"component", actor.component}});
    for (const auto& from : recent_activity_of(actor.id, node.at_ns).senders()) {
      json::object entry{{"receiver", actor.id},  {"sender", from.sender}, {"senderKind", from.kind},
                         {"count", from.count},   {"bytes", from.bytes},   {"queueNs", from.queue_ns},
                         {"type", from.last_type}};
      if (from.process != 0) entry["senderNode"] = linked_node_name(from.process);
      received.push_back(std::move(entry));
    }
  }
  for (const auto& each : all_link_stats())
    connections.push_back(json::object{{"peer", each.peer},
                                       {"roundTripNs", each.round_trips_ns.back()},
                                       {"roundTripMaxNs", std::ranges::max(each.round_trips_ns)},
                                       {"timedOut", each.timed_out},
                                       {"bytesPerSecond", each.bytes_per_second}});
  return {{"windowNs", node.window_ns},
          {"actors", std::move(names)},
          {"received", std::move(received)},
          {"links", std::move(connections)}};
}

} // namespace troupe::actors::inspector
