#include "policies/diagnostics/inspector/flows.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

/// The upper limit keeps sums of reported values from overflowing.
std::uint64_t reported_count(const json::value& item, std::string_view field) {
  return static_cast<std::uint64_t>(std::clamp<std::int64_t>(api::int_at(item, {field}), 0, std::int64_t{1} << 52));
}

struct flow_end {
  std::string node, component, actor;
  std::uint64_t id = 0;
  auto operator<=>(const flow_end&) const = default;

  [[nodiscard]] flow_end grouped(std::string_view level) const {
    if (level == "node") return {.node = node};
    return level == "component" ? flow_end{.node = node, .component = component} : *this;
  }
  [[nodiscard]] json::object to_json() const {
    json::object out;
    out["node"] = node;
    if (!component.empty()) out["component"] = component;
    if (actor.empty()) return out;
    out["actor"] = actor;
    out["id"] = id;
    return out;
  }
};

class flow_end_index {
public:
  explicit flow_end_index(const json::array& reports) {
    for (const auto& report : reports)
      for (const auto& actor : api::list_at(report, {"actors"})) {
        const auto node = api::string_at(report, {"name"});
        const auto group = api::string_at(actor, {"component"});
        actors_[{node, reported_count(actor, "id")}] = &actor;
        const auto entry = components_.try_emplace({node, api::string_at(actor, {"kind"})}, group).first;
        if (entry->second != group) entry->second = "shared";
      }
  }

  /// `kind` is all that is known of a sender that has exited, shares its entry, or is not an actor.
  [[nodiscard]] flow_end find(std::string_view node, std::uint64_t id, std::string_view kind) const {
    flow_end out{std::string(node), "unknown", std::string(kind.empty() ? "(unknown)" : kind)};
    if (const auto actor = actors_.find({node, id}); actor != actors_.end()) {
      out.component = api::string_at(*actor->second, {"component"});
      out.actor = api::string_at(*actor->second, {"name"});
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
  std::map<std::pair<std::string_view, std::uint64_t>, const json::value*> actors_;
  std::map<std::pair<std::string_view, std::string_view>, std::string_view> components_; ///< By node and kind
};

struct flow_total {
  double seconds = 1;
  std::uint64_t count = 0, bytes = 0, queue_ns = 0, largest_count = 0;
  std::string_view type;

  void add(const json::value& received) {
    const auto messages = reported_count(received, "count");
    count += messages;
    bytes += reported_count(received, "bytes");
    queue_ns += reported_count(received, "queueNs");
    if (messages >= largest_count) type = api::string_at(received, {"type"});
    largest_count = std::max(largest_count, messages);
  }
  [[nodiscard]] json::object to_json(const flow_end& from, const flow_end& to) const {
    json::object out{{"from", from.to_json()},
                     {"to", to.to_json()},
                     {"messagesPerSecond", static_cast<double>(count) / seconds},
                     {"bytesPerSecond", nullptr},
                     {"queueMeanNs", count == 0 ? 0 : queue_ns / count},
                     {"type", type}};
    if (bytes > 0) out["bytesPerSecond"] = static_cast<double>(bytes) / seconds;
    return out;
  }
};

double flow_rate(const json::value& item, std::string_view field) {
  const auto* rate = api::find(item, {field});
  return rate && rate->is_number() ? std::clamp(rate->to_number<double>(), 0.0, 1e15) : 0;
}

json::object joined_link(std::string_view node, const json::value& reported) {
  json::object out{{"node", node},
                   {"peer", api::string_at(reported, {"peer"})},
                   {"up", true},
                   {"timedOut", api::bool_at(reported, {"timedOut"})},
                   {"bytesPerSecond", reported_count(reported, "bytesPerSecond")}};
  for (const auto* field : {"roundTripNs", "roundTripMaxNs"}) {
    const auto ns = reported_count(reported, field);
    out[field] = ns == 0 ? json::value() : json::value(ns);
  }
  return out;
}

std::string flow_end_text(const json::value& item, std::string_view side) {
  auto out = short_line(api::string_at(item, {side, "node"}));
  const auto name = api::string_at(item, {side, "actor"}, api::string_at(item, {side, "component"}));
  if (!name.empty()) out += " " + short_line(name);
  if (const auto id = api::int_at(item, {side, "id"}); id != 0) out += fmt::format(" ({})", id);
  return out;
}

cells flow_links_table(const json::array& links) {
  cells out(1);
  out[0] = {"LINK FROM", "TO", "ROUND TRIP", "RECENT MAX", "BYTES/S", "STATUS"};
  for (const auto& item : links) {
    const auto latest = reported_count(item, "roundTripNs"), longest = reported_count(item, "roundTripMaxNs");
    const auto* verdict = longest >= slow_delay_ns ? "was slow" : "ok";
    if (latest == 0) verdict = "not measured at this end";
    if (latest >= slow_delay_ns) verdict = api::bool_at(item, {"timedOut"}) ? "SLOW (the probe timed out)" : "SLOW";
    out.push_back({short_line(api::string_at(item, {"node"})), short_line(api::string_at(item, {"peer"})),
                   duration_cell(latest), duration_cell(longest), short_bytes(reported_count(item, "bytesPerSecond")),
                   verdict});
  }
  return out;
}

} // namespace

json::object join_flows(const json::array& reports, std::string_view level) {
  const flow_end_index ends(reports);
  std::map<std::pair<flow_end, flow_end>, flow_total> sums;
  json::array flows, links, nodes;
  for (const auto& report : reports) {
    const auto node = api::string_at(report, {"name"});
    json::object state{{"node", api::int_at(report, {"node"})}, {"name", node}};
    if (const auto reason = api::string_at(report, {"error"}); !reason.empty()) state["error"] = reason;
    nodes.push_back(std::move(state));
    for (const auto& item : api::list_at(report, {"links"}))
      links.push_back(joined_link(node, item));
    for (const auto& item : api::list_at(report, {"received"})) {
      const auto from = ends.find(api::string_at(item, {"senderNode"}, node), reported_count(item, "sender"),
                                  api::string_at(item, {"senderKind"}));
      const auto to = ends.find(node, reported_count(item, "receiver"), {});
      auto& sum = sums[{from.grouped(level), to.grouped(level)}];
      sum.seconds = std::max(1.0, static_cast<double>(reported_count(report, "windowNs")) / 1e9);
      sum.add(item);
    }
  }
  for (const auto& [between, sum] : sums)
    flows.push_back(sum.to_json(between.first, between.second));
  const auto sort_by = [](json::array& items, std::string_view field) {
    std::sort(items.begin(), items.end(), [field](const json::value& a, const json::value& b) {
      return flow_rate(a, field) > flow_rate(b, field);
    });
  };
  sort_by(flows, "messagesPerSecond");
  sort_by(links, "roundTripNs");
  return {{"flows", std::move(flows)}, {"links", std::move(links)}, {"nodes", std::move(nodes)}};
}

void select_flows(json::object& response, std::string_view node) {
  const auto keep = [&](std::string_view list, api::path one_end, api::path other_end) {
    json::array kept;
    for (const auto& item : api::list_at(response, {list}))
      if (api::string_at(item, one_end) == node || api::string_at(item, other_end) == node) kept.push_back(item);
    response[list] = std::move(kept);
  };
  keep("flows", {"from", "node"}, {"to", "node"});
  keep("links", {"node"}, {"peer"});
  keep("nodes", {"name"}, {"name"});
}

std::string slow_links_text(const json::object& response) {
  constexpr std::size_t links_listed = 3;
  std::map<std::string, std::uint64_t> round_trips;
  for (const auto& item : api::list_at(response, {"links"})) {
    const auto ns = reported_count(item, "roundTripNs");
    if (ns == 0) continue;
    const auto one = short_line(api::string_at(item, {"node"})), other = short_line(api::string_at(item, {"peer"}));
    auto& shortest = round_trips[fmt::format("{} <-> {}", std::min(one, other), std::max(one, other))];
    shortest = shortest == 0 ? ns : std::min(shortest, ns);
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

std::string flows_text(const json::object& response, std::size_t rows_max) {
  const auto& links = api::list_at(response, {"links"});
  const auto& flows = api::list_at(response, {"flows"});
  cells lines{{"FROM", "TO", "MSG/S", "BYTES/S", "MEAN QUEUE", "RECENT TYPE"}};
  for (const auto& item : flows) {
    if (rows_max != 0 && lines.size() > rows_max) break;
    const auto bytes = flow_rate(item, "bytesPerSecond");
    lines.push_back({flow_end_text(item, "from"), flow_end_text(item, "to"),
                     fmt::format("{:.2f}", flow_rate(item, "messagesPerSecond")),
                     bytes > 0 ? short_bytes(static_cast<std::uint64_t>(bytes)) : "-",
                     duration_cell(reported_count(item, "queueMeanNs")), short_line(api::string_at(item, {"type"}))});
  }
  auto out = links.empty() ? std::string() : rendered(flow_links_table(links)) + "\n";
  out += rendered(lines) + "\n";
  if (lines.size() <= flows.size())
    out += fmt::format("Showing the busiest {} of {} flows. Use --rows 0 to show all.\n", rows_max, flows.size());
  return out + "Only flows between nodes have bytes: within a node, messages are not serialized.\n";
}

} // namespace troupe::policies::inspection
