#include "actors/diagnostics/inspector/flows.hpp"
#include "actors/framework/base/vitals.hpp"

namespace troupe::actors::inspector {

inspection::flow_report report_flows(const local_actors& local) {
  const auto node = local.sample(true);
  inspection::flow_report out{.window_ns = node.window_ns};
  for (const auto& actor : node.actors) {
    out.actors.push_back(
        {.id = actor.id, .name = actor.shown_name(), .kind = actor.name, .component = actor.component});
    for (const auto& from : recent_activity_of(actor.id, node.at_ns).senders())
      out.received.push_back({.receiver = actor.id,
                              .sender = from.sender,
                              .sender_kind = from.kind,
                              .count = from.count,
                              .bytes = from.bytes,
                              .queue_ns = from.queue_ns,
                              .last_type = from.last_type,
                              .sender_node = from.process == 0 ? "" : linked_node_name(from.process)});
  }
  for (const auto& each : all_link_stats())
    out.links.push_back({.peer = each.peer,
                         .round_trip_ns = each.round_trips_ns.back(),
                         .round_trip_max_ns = std::ranges::max(each.round_trips_ns),
                         .timed_out = each.timed_out,
                         .bytes_per_second = each.bytes_per_second});
  return out;
}

} // namespace troupe::actors::inspector
