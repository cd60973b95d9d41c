#include "actors/cluster/join/registrar.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include "policies/store/interface/shard_map_format.hpp"
#include <algorithm>
#include <array>

// The shards of the store as people see and change them: all of it is the map, which others carry out.
namespace troupe::actors::join {

namespace {

namespace cluster = policies::cluster;
namespace json = api::json;

std::string name_of(const registry& all, std::uint64_t member) {
  auto* found = all.node(cluster::node_of(member));
  return found ? found->value.name : std::string();
}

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
tl::expected<std::vector<std::string>, std::string> host_names_in(const json::object& request) {
  std::vector<std::string> out;
  const auto* hosts = request.if_contains("hosts");
  if (!hosts) return out;
  if (!hosts->is_array() || !std::ranges::all_of(hosts->get_array(), [](auto& each) { return each.is_string(); }))
    return tl::make_unexpected("\"hosts\" must be a list of node names");
  for (const auto& each : hosts->get_array()) out.emplace_back(each.get_string());
  return out;
}

/// Returns the node that starts the group of a new shard: this one if it is a host, else a reachable host.
tl::expected<std::uint64_t, std::string> founder_among(const registrar_state& r, const cluster::node_ids& hosts,
                                                       const registry& all) {
  auto eligible = cluster::hosts_of({.hosts = hosts}, all.records());
  const auto reachable = r.reachable_nodes();
  std::erase_if(eligible, [&](auto id) { return !reachable.contains(id) || all.node(id)->value.leaving != 0; });
  if (eligible.empty()) return tl::make_unexpected("no node with the store is reachable; try again");
  return eligible.contains(r.config.node_id) ? r.config.node_id : *eligible.begin();
}

tl::expected<cluster::shard_map, std::string> with_new_shard(const registrar_state& r, cluster::shard_map map,
                                                             const registry& all,
                                                             const std::vector<std::string>& names, bool in_memory) {
  const auto hosts = cluster::resolve_hosts(names, all.records(), r.reachable_nodes());
  if (!hosts) return tl::make_unexpected(hosts.error());
  const auto founder = founder_among(r, *hosts, all);
  if (!founder) return tl::make_unexpected(founder.error());
  map = in_memory ? cluster::with_volatile_shard(std::move(map)) : cluster::with_shard(std::move(map), *founder);
  map.shards.back().hosts = *hosts;
  return map;
}

} // namespace

std::string stored_type(const policies::schema::registry& types, std::string_view wanted) {
  for (auto& type : types.all())
    if (type.stored() && (type.storage.text() == wanted || type.resource.text() == wanted)) return type.storage.text();
  for (auto& type : types.all())
    if (type.stored() && type.resource.resource == wanted) return type.storage.text();
  return {};
}

void registrar_state::ask_shards(const job_ptr& j) {
  auto& q = j->what;
  if (q.method == "GET" && q.path == "store/shards") return show_shards(j);
  const auto o = policies::documents::read_object(q.body);
  if (q.method != "POST") return j->done(refusal(api::bad_request("this endpoint requires a POST with a JSON object")));
  if (!o) return j->done(refusal(api::bad_request("the body must be a JSON object: " + o.error())));
  const auto names = host_names_in(*o);
  if (!names) return j->done(refusal(api::bad_request(names.error())));
  if (q.path == "store/shards")
    return change_shards(j, [=, this, in_memory = api::bool_at(*o, {"volatile"})](auto map, const registry& all) {
      return with_new_shard(*this, std::move(map), all, *names, in_memory);
    });
  if (q.path == "store/shards/hosts") {
    const auto id = api::int_at(*o, {"shard"}, -1);
    if (id < 0 || id > 0xffff) return j->done(refusal(api::bad_request("\"shard\" must be a shard number")));
    return change_shards(j, [=, this](const cluster::shard_map& map, const registry& all) {
      return cluster::resolve_hosts(*names, all.records(), reachable_nodes()).and_then([&](cluster::node_ids hosts) {
        return cluster::with_hosts(map, static_cast<std::uint32_t>(id), std::move(hosts));
      });
    });
  }
  if (q.path == "store/shards/moves") {
    auto wanted = std::string(api::string_at(*o, {"type"}));
    auto type = stored_type(*env->types(), wanted);
    auto to = api::int_at(*o, {"to"}, -1);
    if (type.empty()) return j->done(refusal(api::bad_request("there is no stored resource type \"" + wanted + "\"")));
    if (to < 0 || to > 0xffff) return j->done(refusal(api::bad_request("\"to\" must be a shard number")));
    auto loss = api::bool_at(*o, {"allowLoss"}) ? cluster::loss::accepted : cluster::loss::refused;
    return change_shards(j, [=](cluster::shard_map map, const registry&) {
      return cluster::with_move(std::move(map), type, static_cast<std::uint32_t>(to), loss);
    });
  }
  if (q.path == "store/shards/layout" && api::string_at(*o, {"name"}) == "large")
    return change_shards(j, [this](const cluster::shard_map& map, const registry& all) {
      return founder_among(*this, {}, all).and_then([&](std::uint64_t founder) {
        return cluster::with_large_layout(map, founder);
      });
    });
  j->done(refusal(api::unknown_resource()));
}

void registrar_state::show_shards(const job_ptr& j) {
  start(j, [this](const job_ptr& same, const registry& all) {
    if (!shards) return same->done(refusal(api::service_unavailable("the shard map is not loaded yet")));
    self->request(shards, config.timeout, status_atom::value)
        .then([=](const shared<shards::shards_status>& s) { same->done({200, json::serialize(describe(*s, all))}); },
              [=](caf::error& e) { same->done(refusal(e)); });
  });
}

void registrar_state::start_with_map(const job_ptr& j, map_decision decide) {
  start(j, [this, decide = std::move(decide)](const job_ptr& same, const registry& all) {
    self->request(store, config.timeout, list_atom::value, share(shards::map_range()))
        .then(
            [same, all, decide](const shared<store::mvcc::range_response>& found) {
              const auto stored = shards::stored_map_in(*found);
              if (!stored) return same->done(refusal(api::internal_error(stored.error())));
              decide(same, all, *stored);
            },
            [same](caf::error& e) { same->done(refusal(e)); });
  });
}

void registrar_state::change_shards(const job_ptr& j, map_change change) {
  start_with_map(j, [this, change](const job_ptr& same, const registry& all, const shards::stored_map& stored) {
    const auto next = change(stored.map, all);
    if (!next) return same->done(refusal(api::bad_request(next.error())));
    if (*next == stored.map) return show_shards(same);
    commit(same, shards::map_update(*next, stored.revision), [this, same] {
      if (!shards) return show_shards(same);
      // Wait for this process's copy of the map, so that the response shows the change.
      self->request(shards, config.timeout, read_atom::value)
          .then([this, same](const shared<cluster::shard_map>&, std::int64_t) { show_shards(same); },
                [this, same](caf::error&) { show_shards(same); });
    });
  });
}

} // namespace troupe::actors::join
