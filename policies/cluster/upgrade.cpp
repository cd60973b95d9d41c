#include "policies/cluster/upgrade.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::upgrade {

namespace {

error_or<> check_upgradable(const node& n, const request& wanted) {
  if (!n.reachable) return failure("it does not respond; start it, or remove it with 'troupe node remove'");
  if (!n.supported) return failure("its release has no 'troupe upgrade'; install the new version on that host by hand");
  if (!n.obstacle.empty()) return failure(n.obstacle);
  if (wanted.rollback || n.tarball == wanted.tarball) return {};
  return failure(n.tarball ? "it was installed from a tarball, so it needs a tarball"
                           : "it was not installed from a tarball, so it needs a binary");
}

error_or<std::vector<node>> select_nodes(std::vector<node> nodes, const request& wanted) {
  for (const auto& name : wanted.names)
    if (std::ranges::find(nodes, name, &node::name) == nodes.end())
      return tl::make_unexpected(fmt::format("there is no node \"{}\"; see 'troupe node list'", name));
  std::erase_if(nodes, [&](const node& n) { return !wanted.names.empty() && !wanted.names.contains(n.name); });
  std::string problems;
  for (const auto& n : nodes)
    if (const auto upgradable = check_upgradable(n, wanted); !upgradable)
      problems += fmt::format("  {}: {}\n", n.name, upgradable.error());
  if (problems.empty()) return nodes;
  return tl::make_unexpected(fmt::format("these nodes cannot be changed:\n{}Use --node to select others.", problems));
}

/// A rollout that stopped midway is undone only on the nodes that it reached.
error_or<std::vector<node>> nodes_to_roll_back(const std::vector<node>& nodes) {
  if (std::ranges::adjacent_find(nodes, std::not_equal_to{}, &node::tarball) != nodes.end())
    return tl::make_unexpected("only some nodes were installed from a tarball; roll back each kind with --node");
  std::set<std::string> running;
  for (const auto& n : nodes)
    running.insert(n.running.sha256);
  std::vector<node> ahead;
  std::vector<std::string> without_previous;
  for (const auto& n : nodes) {
    if (!n.previous) without_previous.push_back(n.name);
    if (n.previous && running.contains(n.previous->sha256)) ahead.push_back(n);
  }
  if (!ahead.empty()) return ahead;
  if (without_previous.empty()) return nodes;
  return tl::make_unexpected(fmt::format("no previous version is kept on {}; pass the older file to 'troupe upgrade', "
                                         "or select other nodes with --node",
                                         text::join(without_previous, ", ")));
}

std::int64_t newest_readable(const build& b, const std::string& format) {
  // Every build with `troupe upgrade` reads this format, even if it reports none.
  constexpr std::int64_t assumed_shard_map_format = 4;
  if (const auto known = b.formats.find(format); known != b.formats.end()) return known->second;
  return format == shard_map_name ? assumed_shard_map_format : 0;
}

/// Returns a format of `from` that `to` cannot read, or an empty string.
std::string unreadable_format(const build& from, const build& to) {
  for (const auto& [name, version] : from.formats)
    if (newest_readable(to, name) < version) return fmt::format("{} format {}", name, version);
  return {};
}

std::string shard_map_incompatibility(const node& n, const build& target, const std::vector<node>& all) {
  if (!n.control_plane || n.shard_map_format <= newest_readable(target, shard_map_name)) return {};
  const bool reported = target.formats.contains(shard_map_name);
  const auto proves_support = [&](const node& other) {
    return other.control_plane && other.ready && other.running.sha256 == target.sha256;
  };
  if (!reported && std::ranges::any_of(all, proves_support)) return {};
  return fmt::format("version {} {} shard map format {}, which the cluster uses, so it cannot run on {}; disable the "
                     "feature that needs this format (see \"Roll back\" in the upgrade guide), or restore a backup",
                     target.version, reported ? "cannot read" : "is not known to read", n.shard_map_format, n.name);
}

} // namespace

api::json::object encode_build(const build& b) {
  return {{"version", b.version}, {"sha256", b.sha256}, {"formats", api::json::value_from(b.formats)}};
}

build decode_build(const api::json::object& document) {
  build out{std::string(api::string_at(document, {"version"})), std::string(api::string_at(document, {"sha256"}))};
  if (const auto* formats = api::object_at(document, {"formats"}))
    for (const auto& format : *formats)
      out.formats.emplace(format.key(), api::int_at(*formats, {format.key()}));
  return out;
}

node decode_node(const api::json::object& member, const api::json::object& status) {
  node out{.name = std::string(api::string_at(member, {"name"}))};
  if (const auto* components = api::array_at(member, {"components"}))
    out.control_plane = std::ranges::any_of(*components, [](auto& c) { return c == "store" || c == "apiserver"; });
  const auto* running = api::object_at(status, {"running"});
  out.supported = running != nullptr;
  out.reachable = out.supported || peer_error_in(status) == peer_error::unsupported_query;
  out.running = running ? decode_build(*running) : build{std::string(api::string_at(member, {"program"})), {}};
  if (const auto* previous = api::object_at(status, {"previous"})) out.previous = decode_build(*previous);
  out.ready = api::bool_at(status, {"ready"}, out.reachable);
  out.restarting = api::bool_at(status, {"restarting"});
  out.tarball = api::bool_at(status, {"tarball"});
  out.obstacle = api::string_at(status, {"obstacle"});
  out.run_id = api::string_at(status, {"runID"});
  out.failure = api::string_at(status, {"failure"});
  return out;
}

error_or<std::vector<node>> plan_rollout(const std::vector<node>& all, const request& wanted) {
  auto plan = select_nodes(all, wanted);
  if (plan && wanted.rollback) plan = nodes_to_roll_back(*plan);
  if (!plan) return plan;
  std::erase_if(*plan, [&](const node& n) { return n.running.sha256 == wanted.sha256; });
  std::ranges::sort(*plan, {},
                    [&](const node& n) { return std::tuple(n.control_plane == wanted.rollback, n.leader, n.name); });
  return plan;
}

std::string format_preventing_rollback(const node& n, build target) {
  if (!n.control_plane) target.formats.erase(shard_map_name);
  return unreadable_format(target, n.running);
}

std::string incompatibility(const node& n, const build& target, const std::vector<node>& all) {
  for (const auto& other : all)
    if (joining::version_fit(target.version, other.running.version) != joining::fit::good)
      return fmt::format("version {} cannot run with version {} of {}; change one minor version at a time",
                         target.version, other.running.version, other.name);
  auto always_written = n.running;
  always_written.formats.erase(shard_map_name);
  const auto format = unreadable_format(always_written, target);
  if (format.empty()) return shard_map_incompatibility(n, target, all);
  return fmt::format("version {} cannot read {}, which {} writes; to go back, restore a backup", target.version, format,
                     n.name);
}

std::string restart_blocker(const cluster_health& health, const std::string& next) {
  constexpr std::int64_t lag_max = 1000; // Members report at different moments, so a busy store never shows 0.
  for (const auto& n : health.nodes) {
    if (n.restarting) return n.name + " is restarting";
    if (!n.reachable && (n.control_plane || n.name == next)) return n.name + " does not respond";
    if (!n.ready && n.control_plane && n.name != next) return n.name + " is not ready";
  }
  for (const auto& member : health.members) {
    if (member.node == next) continue;
    if (!member.has_leader) return fmt::format("the store on {} has no leader", member.node);
    if (!health.unready && member.lag > lag_max) return fmt::format("the store on {} is catching up", member.node);
  }
  if (health.unready)
    for (const auto& each : *health.unready)
      if (each.first != next) return fmt::format("the store on {} is {}", each.first, each.second);
  return health.shards_changing ? "a shard is changing its members" : "";
}

} // namespace troupe::policies::upgrade
