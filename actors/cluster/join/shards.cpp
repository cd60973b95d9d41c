#include "actors/cluster/join/services.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <array>

// The shards of the store as people see and change them: all of it is the map, which others carry out.
namespace troupe::actors::join {

namespace {

namespace cluster = policies::cluster;
namespace json = api::json;

std::string name_of(const registry& all, std::uint64_t member) { return all.name_of(cluster::node_of(member)); }

json::object describe_shard(const cluster::shard_map& map, const cluster::shard& s, const registry& all) {
  json::array types;
  if (s.id == 0) types.push_back("(everything else)");
  for (auto& [type, at] : map.types)
    if (at.shard == s.id && s.id != 0) types.push_back(json::value(type));
  json::object out{{"id", s.id}, {"types", std::move(types)}, {"volatile", s.in_memory.has_value()}};
  json::array hosts;
  if (!s.hosts.empty())
    for (const auto id : cluster::hosts_of(s, all.records())) hosts.push_back(json::value(name_of(all, id)));
  out["hosts"] = std::move(hosts);
  out["placing"] = true; // Until a member reports otherwise
  if (s.in_memory) out["losses"] = s.in_memory->losses;
  return out;
}

std::uint32_t voters_of_shard_0(const shards::shards_status& found) {
  for (const auto& [id, status] : found.members)
    if (id == 0)
      return static_cast<std::uint32_t>(std::ranges::count(status.members, true, &store::store_member::voter));
  return 0;
}

void add_status(json::object& to, const cluster::shard* shard, const store::store_status& s, const registry& all,
                std::uint32_t voters_max) {
  json::array voters;
  // One that has forgotten what it knew votes again when it has been taken in anew.
  auto forgot = [&](std::uint64_t id) { return shard && shard->in_memory && gone(*shard->in_memory, id); };
  for (auto& m : s.members)
    if (m.voter && !forgot(m.id)) voters.push_back(json::value(name_of(all, m.id)));
  json::array members;
  cluster::node_ids member_nodes;
  for (const auto& m : s.members)
    if (!forgot(m.id) && member_nodes.insert(cluster::node_of(m.id)).second)
      members.push_back(json::value(name_of(all, m.id)));
  to["members"] = std::move(members);
  // New members are learners at first, so the shard has not moved until they vote.
  to["placing"] = s.changing || (shard && member_nodes != cluster::hosts_of(*shard, all.records())) ||
                  voters.size() < cluster::voters_at_rest(member_nodes.size(), voters_max);
  to["leader"] = s.leader == 0 ? json::value() : json::value(name_of(all, s.leader));
  to["voters"] = std::move(voters);
  to["revision"] = s.revision;
  to["databaseBytes"] = s.database_bytes;
}

json::object describe(const shards::shards_status& found, const registry& all) {
  constexpr std::array<std::string_view, 3> phases{"begun", "copying", "placed"};
  json::array out, moves;
  for (auto& s : found.map.shards) {
    auto one = describe_shard(found.map, s, all);
    for (auto& [id, status] : found.members)
      if (id == s.id) add_status(one, &s, status, all, voters_of_shard_0(found));
    out.push_back(std::move(one));
  }
  for (auto& m : found.map.moves)
    moves.push_back(json::object{
        {"type", m.type}, {"from", m.from}, {"to", m.to}, {"phase", phases[static_cast<std::size_t>(m.phase)]}});
  return {{"changes", found.map.changes},
          {"format", cluster::format_of(found.map)},
          {"shards", std::move(out)},
          {"moves", std::move(moves)}};
}

/// Returns the names in the request's list "hosts". It may be missing.
error_or<std::vector<std::string>> host_names_in(const json::object& request) {
  std::vector<std::string> out;
  const auto* hosts = request.if_contains("hosts");
  if (!hosts) return out;
  if (!hosts->is_array() || !std::ranges::all_of(hosts->get_array(), [](auto& each) { return each.is_string(); }))
    return failure("\"hosts\" must be a list of node names");
  for (const auto& each : hosts->get_array()) out.emplace_back(each.get_string());
  return out;
}

/// Returns the node that starts the group of a new shard: this one if it is a host, else a reachable host.
std::uint64_t founder_among(const registrar_context& context, const cluster::node_ids& hosts, const registry& all) {
  auto eligible = cluster::hosts_of({.hosts = hosts}, all.records());
  const auto reachable = context.reachable_nodes();
  std::erase_if(eligible, [&](auto id) { return !reachable.contains(id) || all.node(id)->value.leaving != 0; });
  if (eligible.empty()) reject(api::bad_request("no node with the store is reachable; try again"));
  return eligible.contains(context.config.node_id) ? context.config.node_id : *eligible.begin();
}

std::uint32_t shard_number(const json::object& body, const std::string& field) {
  const auto id = api::int_at(body, {field}, -1);
  if (id < 0 || id > 0xffff) reject(api::bad_request('"' + field + "\" must be a shard number"));
  return static_cast<std::uint32_t>(id);
}

using map_change = std::function<error_or<cluster::shard_map>(cluster::shard_map, const registry&)>;

/// Validates a request without the store, and returns the function that applies it to the current map.
map_change parse_shard_change(const registrar_context& context, const question& request) {
  const auto body = posted_object(request);
  const auto hosts_in = [&context, names = or_bad_request(host_names_in(body))](const registry& all) {
    return or_bad_request(cluster::resolve_hosts(names, all.records(), context.reachable_nodes()));
  };
  const bool in_memory = api::bool_at(body, {"volatile"});
  if (request.path == "store/shards")
    return [&context, hosts_in, in_memory](cluster::shard_map map, const registry& all) {
      const auto hosts = hosts_in(all);
      const auto founder = founder_among(context, hosts, all);
      map = in_memory ? cluster::with_volatile_shard(std::move(map)) : cluster::with_shard(std::move(map), founder);
      map.shards.back().hosts = hosts;
      return map;
    };
  if (request.path == "store/shards/hosts") {
    const auto id = shard_number(body, "shard");
    return [=](const auto& map, const registry& all) { return cluster::with_hosts(map, id, hosts_in(all)); };
  }
  if (request.path == "store/shards/moves") {
    const std::string wanted(api::string_at(body, {"type"}));
    const auto type = stored_type(*context.env->types(), wanted);
    if (type.empty()) reject(api::bad_request("there is no stored resource type \"" + wanted + "\""));
    const auto to = shard_number(body, "to");
    const auto loss = api::bool_at(body, {"allowLoss"}) ? cluster::loss::accepted : cluster::loss::refused;
    return [=](const cluster::shard_map& map, const registry&) { return cluster::with_move(map, type, to, loss); };
  }
  if (request.path == "store/shards/layout" && api::string_at(body, {"name"}) == "large")
    return [&context](const cluster::shard_map& map, const registry& all) {
      return cluster::with_large_layout(map, founder_among(context, {}, all));
    };
  reject(api::unknown_resource());
}

task<answer> shard_report(const registrar_context& context, registry_session session) {
  const auto all = co_await session.read();
  if (!context.shard_manager) reject(api::service_unavailable("the shard map is not loaded yet"));
  const auto status = co_await context.shards_client().status();
  co_return json_response(describe(*status, all));
}

} // namespace

std::string stored_type(const policies::schema::registry& types, std::string_view wanted) {
  for (auto& type : types.all())
    if (type.stored() && (type.storage.text() == wanted || type.resource.text() == wanted)) return type.storage.text();
  for (auto& type : types.all())
    if (type.stored() && type.resource.resource == wanted) return type.storage.text();
  return {};
}

task<answer> shard_service::show() const { return shard_report(context_, registry_session(context_)); }

task<answer> shard_service::change(const question& request) const {
  const auto apply = parse_shard_change(context_, request);
  registry_session session(context_);
  bool committed = false;
  while (!committed) {
    const auto all = co_await session.read();
    const auto stored = co_await session.read_shard_map();
    const auto next = or_bad_request(apply(stored.map, all));
    if (next == stored.map) break;
    committed = co_await session.commit(shards::map_update(next, stored.revision));
  }
  // Wait for this process's copy of the map, so that the response shows the change. It is saved even if this fails.
  if (committed && context_.shard_manager) co_await context_.shards_client().current_map().or_error();
  co_return co_await shard_report(context_, session);
}

} // namespace troupe::actors::join
