#include "policies/cluster/join/component_move.hpp"
#include "policies/api/json.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::joining {

namespace {

struct recorded_move {
  const cluster::node_record* from = nullptr;
  const cluster::node_record* to = nullptr;
  component_set components{};
};

/// The removal of a node, or a change through an older release, ends a move without updating its record.
std::vector<recorded_move> read_recorded_moves(std::string_view stored,
                                               const std::vector<cluster::node_record>& nodes) {
  std::vector<recorded_move> out;
  const auto document = api::parse_or_empty(stored);
  for (const auto& item : api::list_at(document, {"items"})) {
    const auto node_at = [&](std::string_view key) {
      return std::ranges::find(nodes, static_cast<std::uint64_t>(api::int_at(item, {key})), &cluster::node_record::id);
    };
    const auto from = node_at("from"), to = node_at("to");
    if (from == nodes.end() || to == nodes.end() || from->removed || to->removed) continue;
    const auto moved = cluster::known_components(api::string_at(item, {"components"}));
    const auto remaining = moved & from->components() & to->components();
    if (!remaining.empty()) out.push_back({&*from, &*to, remaining});
  }
  return out;
}

/// Adds the sources of the unfinished moves that match the command. Returns false if there are none.
bool resume_recorded_moves(move_plan& plan, const cluster::component_info& row, const std::string& from,
                           const std::string& to, const api::json::object& listing) {
  bool found = false;
  for (const auto& each : api::list_at(listing, {"moves"})) {
    const std::string source(api::string_at(each, {"from"}));
    if (api::string_at(each, {"to"}) != to || !api::has_text(each, {"components"}, row.name)) continue;
    if (!from.empty() && from != source) continue;
    plan.sources[source] = plan.sources[source] | component_set{row.id};
    found = true;
  }
  return found;
}

} // namespace

std::string record_moves(std::string_view stored, const placement_change& change,
                         const std::vector<cluster::node_record>& nodes) {
  auto moves = read_recorded_moves(stored, nodes);
  for (auto& each : moves)
    if (each.from->name == change.node || each.to->name == change.node)
      each.components = each.components - change.add - change.remove;
  const auto member = [&](const std::string& name) {
    return std::ranges::find_if(nodes, [&](const auto& node) { return !node.removed && node.name == name; });
  };
  const auto to = member(change.node);
  for (const auto& [name, moved] : change.sources)
    if (const auto from = member(name); from != nodes.end() && to != nodes.end() && from != to)
      moves.push_back({&*from, &*to, moved & change.add});
  api::json::array items;
  for (const auto& each : moves)
    if (!each.components.empty())
      items.push_back(api::json::object{
          {"from", each.from->id}, {"to", each.to->id}, {"components", cluster::to_text(each.components)}});
  return items.empty() ? std::string() : api::json::serialize(api::json::object{{"items", items}});
}

api::json::array unfinished_moves(std::string_view stored, const std::vector<cluster::node_record>& nodes) {
  api::json::array out;
  for (const auto& each : read_recorded_moves(stored, nodes))
    out.push_back(api::json::object{
        {"from", each.from->name}, {"to", each.to->name}, {"components", component_names(each.components)}});
  return out;
}

error_or<move_plan> plan_move(component_set moved, const std::string& from, const std::string& to,
                              const api::json::object& listing) {
  if (from == to) return failure("--from and --to name the same host");
  move_plan out;
  for (const auto& row : cluster::component_table()) {
    if (!moved.has(row.id) || resume_recorded_moves(out, row, from, to, listing)) continue;
    std::vector<std::string> hosts;
    for (const auto& host : api::list_at(listing, {"items"}))
      if (api::has_text(host, {"components"}, row.name)) hosts.emplace_back(api::string_at(host, {"name"}));
    const auto replicas = hosts.size();
    const bool target_has_it = std::erase(hosts, to) > 0;
    if (!from.empty()) {
      if (std::ranges::count(hosts, from) == 0) return failure(fmt::format("{} does not have {}", from, row.name));
      hosts = {from};
    } else if (hosts.size() > 1 && row.lease.empty()) {
      return failure(fmt::format("{} runs on {}; choose one with --from", row.name, fmt::join(hosts, ", ")));
    } else if (hosts.size() > 1 && !target_has_it) {
      const auto leader = std::ranges::find(hosts, api::string_at(listing, {"leaders", row.name}));
      hosts = {leader == hosts.end() ? hosts.front() : *leader};
    }
    for (const auto& host : hosts)
      out.sources[host] = out.sources[host] | component_set{row.id};
    if (!target_has_it || hosts.empty()) continue;
    out.reduction += fmt::format("{}{} already has {}, so the move reduces its replicas from {} to {}",
                                 out.reduction.empty() ? "" : "; ", to, row.name, replicas, replicas - hosts.size());
    out.needs_consent = out.needs_consent || (from.empty() && !row.lease.empty());
  }
  return out;
}

} // namespace troupe::policies::joining
