#include "actors/cluster/join/registrar.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/schema/registry.hpp"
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

json::object describe_shard(const cluster::shard_map& map, const cluster::shard& s) {
  json::array types;
  if (s.id == 0) types.push_back("(everything else)");
  for (auto& [type, at] : map.types)
    if (at.shard == s.id && s.id != 0) types.push_back(json::value(type));
  json::object out{{"id", s.id}, {"types", std::move(types)}, {"volatile", s.in_memory.has_value()}};
  if (s.in_memory) out["losses"] = s.in_memory->losses;
  return out;
}

void add_status(json::object& to, const cluster::shard* shard, const store::store_status& s, const registry& all) {
  json::array voters;
  // One that has forgotten what it knew votes again when it has been taken in anew.
  auto forgot = [&](std::uint64_t id) { return shard && shard->in_memory && gone(*shard->in_memory, id); };
  for (auto& m : s.members)
    if (m.voter && !forgot(m.id)) voters.push_back(json::value(name_of(all, m.id)));
  to["leader"] = s.leader == 0 ? json::value() : json::value(name_of(all, s.leader));
  to["voters"] = std::move(voters);
  to["revision"] = s.revision;
  to["databaseBytes"] = s.database_bytes;
}

json::object describe(const shards::shards_status& found, const registry& all) {
  constexpr std::array<std::string_view, 3> phases{"begun", "copying", "placed"};
  json::array out, moves;
  for (auto& s : found.map.shards) {
    auto one = describe_shard(found.map, s);
    for (auto& [id, status] : found.members)
      if (id == s.id) add_status(one, &s, status, all);
    out.push_back(std::move(one));
  }
  for (auto& m : found.map.moves)
    moves.push_back(json::object{
        {"type", m.type}, {"from", m.from}, {"to", m.to}, {"phase", phases[static_cast<std::size_t>(m.phase)]}});
  return {{"changes", found.map.changes}, {"shards", std::move(out)}, {"moves", std::move(moves)}};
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
  auto founder = config.node_id;
  if (q.path == "store/shards")
    return change_shards(j, [=, in_memory = api::bool_at(*o, {"volatile"})](cluster::shard_map map) {
      return in_memory ? cluster::with_volatile_shard(std::move(map)) : cluster::with_shard(std::move(map), founder);
    });
  if (q.path == "store/shards/moves") {
    auto wanted = std::string(api::string_at(*o, {"type"}));
    auto type = stored_type(*env->types(), wanted);
    auto to = api::int_at(*o, {"to"}, -1);
    if (type.empty()) return j->done(refusal(api::bad_request("there is no stored resource type \"" + wanted + "\"")));
    if (to < 0 || to > 0xffff) return j->done(refusal(api::bad_request("\"to\" must be a shard number")));
    auto loss = api::bool_at(*o, {"allowLoss"}) ? cluster::loss::accepted : cluster::loss::refused;
    return change_shards(j, [=](cluster::shard_map map) {
      return cluster::with_move(std::move(map), type, static_cast<std::uint32_t>(to), loss);
    });
  }
  if (q.path == "store/shards/layout" && api::string_at(*o, {"name"}) == "large")
    return change_shards(
        j, [=](cluster::shard_map map) { return cluster::with_large_layout(std::move(map), founder); });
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
  start_with_map(j, [this, change](const job_ptr& same, const registry&, const shards::stored_map& stored) {
    const auto next = change(stored.map);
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
