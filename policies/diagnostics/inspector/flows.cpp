#include "policies/diagnostics/inspector/flows.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::inspection {

namespace {

/// Keeps sums of reported values from overflowing, and exact in the dashboard's doubles.
std::uint64_t bounded_count(std::uint64_t reported) { return std::min(reported, std::uint64_t{1} << 52); }

double bounded_rate(double reported) { return std::clamp(reported, 0.0, 1e15); }

flow_end grouped_end(const flow_end& end, std::string_view level) {
  if (level == "node") return {.node = end.node};
  return level == "component" ? flow_end{.node = end.node, .component = end.component} : end;
}

/// Refers to the results, which must outlive it.
class flow_end_index {
public:
  explicit flow_end_index(const node_results<flow_report>& results) {
    for (const auto& node : results)
      for (const auto& actor : node.report.actors) {
        actors_[{node.name, actor.id}] = &actor;
        const auto entry = components_.try_emplace({node.name, actor.kind}, actor.component).first;
        if (entry->second != actor.component) entry->second = "shared";
      }
  }

  /// `kind` is all that is known of a sender that has exited, shares its entry, or is not an actor.
  [[nodiscard]] flow_end find(std::string_view node, std::uint64_t id, std::string_view kind) const {
    flow_end out{std::string(node), "unknown", std::string(kind.empty() ? "(unknown)" : kind)};
    if (const auto actor = actors_.find({node, id}); actor != actors_.end()) {
      out.component = actor->second->component;
      out.actor = actor->second->name;
      out.id = id;
    } else if (const auto group = components_.find({node, kind}); group != components_.end()) {
      out.component = group->second;
    } else if (kind.empty()) {
      out.id = id;
    } else if (id == 0) {
      out.component = "external";
    }
    return out;
  }

private:
  std::map<std::pair<std::string_view, std::uint64_t>, const flow_actor*> actors_;
  std::map<std::pair<std::string_view, std::string_view>, std::string_view> components_; ///< By node and kind
};

struct flow_total {
  double seconds = 1;
  std::uint64_t count = 0, bytes = 0, queue_ns = 0, largest_count = 0;
  std::string_view type;

  void add(const received_messages& received) {
    const auto messages = bounded_count(received.count);
    count += messages;
    bytes += bounded_count(received.bytes);
    queue_ns += bounded_count(received.queue_ns);
    if (messages >= largest_count) type = received.last_type;
    largest_count = std::max(largest_count, messages);
  }
  [[nodiscard]] message_flow rates(const flow_end& from, const flow_end& to) const {
    return {.from = from,
            .to = to,
            .messages_per_second = static_cast<double>(count) / seconds,
            .bytes_per_second = static_cast<double>(bytes) / seconds,
            .queue_mean_ns = count == 0 ? 0 : queue_ns / count,
            .type = std::string(type)};
  }
};

link_measurement bounded_link(link_measurement link) {
  for (auto* value : {&link.round_trip_ns, &link.round_trip_max_ns, &link.bytes_per_second})
    *value = bounded_count(*value);
  return link;
}

std::string flow_end_text(const flow_end& end) {
  auto out = short_line(end.node);
  if (const auto& name = end.actor.empty() ? end.component : end.actor; !name.empty()) out += " " + short_line(name);
  if (end.id != 0) out += fmt::format(" ({})", end.id);
  return out;
}

const char* link_status_text(const link_measurement& link) {
  if (link.round_trip_ns >= slow_delay_ns) return link.timed_out ? "SLOW (the probe timed out)" : "SLOW";
  if (link.round_trip_ns == 0) return "not measured at this end";
  return link.round_trip_max_ns >= slow_delay_ns ? "was slow" : "ok";
}

cells flow_links_table(const std::vector<flow_link>& links) {
  cells out(1);
  out[0] = {"LINK FROM", "TO", "ROUND TRIP", "RECENT MAX", "BYTES/S", "STATUS"};
  for (const auto& [node, link] : links)
    out.push_back({short_line(node), short_line(link.peer), duration_cell(link.round_trip_ns),
                   duration_cell(link.round_trip_max_ns), short_bytes(link.bytes_per_second), link_status_text(link)});
  return out;
}

} // namespace

flow_graph join_flows(const node_results<flow_report>& results, std::string_view level) {
  const flow_end_index ends(results);
  std::map<std::pair<flow_end, flow_end>, flow_total> sums;
  flow_graph out;
  for (const auto& node : results) {
    out.nodes.push_back({node.node, node.name, node.error});
    for (const auto& link : node.report.links)
      out.links.push_back({node.name, bounded_link(link)});
    for (const auto& each : node.report.received) {
      const auto from =
          ends.find(each.sender_node.empty() ? node.name : each.sender_node, each.sender, each.sender_kind);
      const auto to = ends.find(node.name, each.receiver, {});
      auto& sum = sums[{grouped_end(from, level), grouped_end(to, level)}];
      sum.seconds = std::max(1.0, static_cast<double>(node.report.window_ns) / 1e9);
      sum.add(each);
    }
  }
  for (const auto& [between, sum] : sums)
    out.flows.push_back(sum.rates(between.first, between.second));
  std::ranges::sort(out.flows, std::greater(), &message_flow::messages_per_second);
  std::ranges::sort(out.links, std::greater(), [](const flow_link& link) { return link.measured.round_trip_ns; });
  return out;
}

void select_flows(flow_graph& graph, std::string_view node) {
  std::erase_if(graph.flows, [&](const message_flow& flow) { return flow.from.node != node && flow.to.node != node; });
  std::erase_if(graph.links, [&](const flow_link& link) { return link.node != node && link.measured.peer != node; });
  std::erase_if(graph.nodes, [&](const flow_node& each) { return each.name != node; });
}

std::string slow_links_text(const flow_graph& graph) {
  constexpr std::size_t links_listed = 3;
  std::map<std::string, std::uint64_t> round_trips;
  for (const auto& [node, link] : graph.links) {
    if (link.round_trip_ns == 0) continue;
    const auto one = short_line(node), other = short_line(link.peer);
    auto& shortest = round_trips[fmt::format("{} <-> {}", std::min(one, other), std::max(one, other))];
    shortest = shortest == 0 ? link.round_trip_ns : std::min(shortest, link.round_trip_ns);
  }
  std::vector<std::pair<std::uint64_t, std::string>> slowest;
  for (const auto& [ends, ns] : round_trips)
    if (ns >= slow_delay_ns) slowest.emplace_back(ns, ends);
  std::sort(slowest.rbegin(), slowest.rend());
  std::string out;
  for (std::size_t i = 0; i < std::min(slowest.size(), links_listed); ++i)
    out += fmt::format("SLOW link {}: round trip {}\n", slowest[i].second, short_duration(slowest[i].first));
  if (slowest.size() > links_listed)
    out += fmt::format("... and {} more in 'troupe inspect flows'\n", slowest.size() - links_listed);
  return out;
}

std::string flows_text(const flow_graph& graph, std::size_t rows_max) {
  cells lines{{"FROM", "TO", "MSG/S", "BYTES/S", "MEAN QUEUE", "RECENT TYPE"}};
  for (const auto& flow : graph.flows) {
    if (rows_max != 0 && lines.size() > rows_max) break;
    const auto bytes = bounded_rate(flow.bytes_per_second);
    lines.push_back({flow_end_text(flow.from), flow_end_text(flow.to),
                     fmt::format("{:.2f}", bounded_rate(flow.messages_per_second)),
                     bytes > 0 ? short_bytes(static_cast<std::uint64_t>(bytes)) : "-",
                     duration_cell(flow.queue_mean_ns), short_line(flow.type)});
  }
  auto out = graph.links.empty() ? std::string() : rendered(flow_links_table(graph.links)) + "\n";
  out += rendered(lines) + "\n";
  if (lines.size() <= graph.flows.size())
    out += fmt::format("Showing the busiest {} of {} flows. Use --rows 0 to show all.\n", rows_max, graph.flows.size());
  return out + "Only flows between nodes have bytes: within a node, messages are not serialized.\n";
}

} // namespace troupe::policies::inspection
