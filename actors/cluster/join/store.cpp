#include "actors/cluster/join/replica_survey.hpp"
#include "actors/cluster/join/services.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/store/interface/group.hpp"
#include "policies/api/time.hpp"
#include "policies/store/interface/autopilot.hpp"
#include "policies/store/interface/quorum.hpp"

// Shows the members of the store, compares their content, and changes the leader and the number of voters.
namespace troupe::actors::join {

namespace {

namespace json = api::json;
namespace cluster = policies::cluster;

json::object describe(const store_reachability& reachability, const store::store_status& s, const registry& all) {
  json::array members, away;
  std::vector<cluster::seen_voter> voters;
  for (auto& m : s.members) {
    const auto node = cluster::node_of(m.id);
    auto since = m.id == s.self ? 0 : reachability.away_since(node);
    json::object one{{"id", m.id},
                     {"node", node},
                     {"name", all.name_of(node)},
                     {"voter", m.voter},
                     {"leader", m.id == s.leader},
                     {"match", m.match},
                     {"alive", s.leading ? m.alive : since == 0}};
    if (since != 0) one["awaySince"] = api::format_time(api::time_point(std::chrono::seconds(since)));
    if (m.voter) voters.push_back({all.name_of(node), since});
    if (m.voter && since != 0) away.push_back(json::value(all.name_of(node)));
    members.push_back(std::move(one));
  }
  auto q = cluster::count_quorum(voters, all.name_of(cluster::node_of(s.self)));
  return {{"self", s.self},         {"leader", s.leader},           {"leading", s.leading},
          {"term", s.term},         {"revision", s.revision},       {"appliedIndex", s.applied_index},
          {"lastIndex", s.last_index}, {"databaseBytes", s.database_bytes}, {"members", std::move(members)},
          {"wantedVoters", all.wanted_voters.value},
          {"quorum", {{"voters", q.voters}, {"needed", q.needed}, {"present", q.present}, {"away", std::move(away)},
                      {"advice", q.advice}}}};
}

constexpr std::chrono::milliseconds member_timeout{500};

/// Adds the host to `degraded` unless it runs an intact member of the shard that has finished any repair.
task<> check_replica(const registrar_context& context, const cluster::shard& shard, std::uint64_t host,
                     std::set<std::pair<std::uint32_t, std::uint64_t>>& degraded) {
  const auto id = shard.in_memory ? cluster::member_of(*shard.in_memory, host).value_or(host) : host;
  const directory::client roles_client(context.core, context.directory, member_timeout);
  bool works = false;
  try {
    if (context.reachability.away_since(host) == 0) {
      const auto member = co_await roles_client.find(roles::store_member(shard.id, id));
      const auto status = co_await store::client(context.core, member, member_timeout).status();
      auto members = store::group_members_of(status);
      for (auto& each : members) each.alive = each.id == status.self && !status.damaged && status.leader != 0;
      works = cluster::hosts_without_replica(members, {host}).empty();
    }
  } catch (const request_error&) {
    works = false;
  }
  if (!works) degraded.emplace(shard.id, host);
}

/// Lists the replicas that should exist and do not work. It needs no quorum.
task<json::array> degraded_replicas(const registrar_context& context, const registry& all) {
  auto range = shards::map_range();
  range.linearizable = false;
  const auto found = co_await context.store_client().range(std::move(range));
  const auto stored = shards::stored_map_in(*found).value_or(shards::stored_map{}); // See ShardMapUnreadable.
  std::set<std::pair<std::uint32_t, std::uint64_t>> degraded;
  std::vector<task<>> checks;
  for (const auto& shard : stored.map.shards)
    for (const auto host : cluster::hosts_of(shard, all.records()))
      checks.push_back(check_replica(context, shard, host, degraded));
  co_await when_all(std::move(checks));
  json::array out;
  for (const auto& [shard, host] : degraded) out.push_back(json::object{{"shard", shard}, {"name", all.name_of(host)}});
  co_return out;
}

task<answer> store_report(const registrar_context& context, const registry& all) {
  const auto status = co_await context.store_client().status();
  co_return json_response(describe(context.reachability, status, all));
}

/// A member reads all of its data to compute a hash.
constexpr std::chrono::seconds hash_timeout{50};

/// The revisions that the question names, by shard: so members that were behind are asked for the same again.
std::map<std::int64_t, std::int64_t> wanted_revisions(std::string_view body) {
  std::map<std::int64_t, std::int64_t> out;
  boost::system::error_code error;
  auto value = json::parse(body.empty() ? std::string_view("{}") : body, error);
  auto* o = error ? nullptr : value.if_object();
  auto* all = o ? api::array_at(*o, {"shards"}) : nullptr;
  if (!all) return out;
  for (auto& s : *all)
    if (auto* one = s.if_object()) out[api::int_at(*one, {"id"}, -1)] = api::int_at(*one, {"revision"}, 0);
  return out;
}

std::string problem_of(const caf::error& e) {
  auto code = code_of(e);
  if (code == errc::future_revision) return "behind";
  if (code == errc::compacted) return "compacted";
  return text_of(e);
}

/// Adds to `report` the hash of a member's content at a revision, or the reason why there is none.
task<> hash_member(const registrar_context& context, std::uint32_t shard, std::uint64_t id, std::int64_t revision,
                   json::object& report) {
  const store::command_request query = store::hash_query{revision};
  try {
    const auto found = co_await context.directory_client().find(roles::store_member(shard, id));
    const store::member_client member(context.core, found, hash_timeout);
    const auto response = co_await member.execute(query);
    report["hash"] = response->hash;
    report["compactRevision"] = response->compact_revision;
  } catch (const request_error& error) {
    report["problem"] = problem_of(error.cause());
  }
}

} // namespace

task<answer> store_service::show() const {
  registry_session session(context_);
  const auto all = co_await session.read(/*linearizable=*/false);
  json::array degraded;
  if (context_.shard_manager) degraded = co_await degraded_replicas(context_, all);
  const auto status = co_await context_.store_client().status();
  auto report = describe(context_.reachability, status, all);
  report["degraded"] = std::move(degraded);
  co_return json_response(report);
}

task<answer> store_service::tolerance() const {
  registry_session session(context_);
  const auto all = co_await session.read(/*linearizable=*/false);
  const auto lookup = context_.directory_client();
  std::size_t api_servers = 0;
  std::map<std::string_view, std::size_t> candidates;
  const auto nodes = all.records();
  const auto disabled = cluster::disabled_in(nodes);
  for (const auto& node : nodes) {
    const auto enabled = node.components() - (node.placed ? node.placed->disabled | disabled : disabled);
    if (node.removed || !enabled.has_any(cluster::control_plane_components)) continue;
    const auto presence = co_await lookup.current(roles::presence(node.id));
    const bool works = (presence || node.id == context_.config.node_id) && !is_host_impaired(context_, node.id);
    if (works && enabled.has(cluster::component::apiserver)) ++api_servers;
    for (const auto& row : cluster::component_table())
      if (!row.lease.empty() && enabled.has(row.id)) candidates[row.name] += works ? 1U : 0U;
  }
  const auto surveyed = co_await survey_replicas(context_, all);
  co_return json_response(policies::joining::describe_tolerance(surveyed, api_servers, candidates));
}

/// The body may name the new leader as `{"name": …}`. Without a body, the most up-to-date member takes over.
task<answer> store_service::transfer_leadership(const question& request) const {
  registry_session session(context_);
  const auto all = co_await session.read();
  store::leadership_transfer transfer;
  if (!request.body.empty()) {
    const std::string name(api::string_at(posted_object(request), {"name"}));
    for (const auto& node : all.nodes)
      if (node.value.has(cluster::component::store) && node.value.name == name) transfer.to = node.value.id;
    if (transfer.to == 0 && all.member(name))
      reject(api::bad_request(name + " does not run the store, so it cannot lead it"));
    if (transfer.to == 0) reject(api::bad_request("there is no node \"" + name + "\" to lead the store"));
    const auto status = co_await context_.store_client().status();
    transfer.to = store::member_on(status, transfer.to);
  }
  const store::command_request command = transfer;
  co_await context_.store_client().execute(command);
  co_return co_await store_report(context_, all);
}

/// The body is `{"voters": n}`. The autopilot of each shard's leader applies the number.
task<answer> store_service::set_voters(const question& request) const {
  registry_session session(context_);
  for (;;) {
    auto all = co_await session.read();
    const auto number = std::to_string(api::int_at(posted_object(request), {"voters"}, 0));
    const auto wanted = cluster::parse_wanted_voters(number);
    if (!wanted) reject(api::bad_request("\"voters\" must be 1, 3 or 5"));
    if (*wanted != all.wanted_voters.value) {
      store::mvcc::txn_request txn;
      replace(txn, std::string(cluster::wanted_voters_key), all.wanted_voters.revision, number);
      const bool committed = co_await session.commit(std::move(txn));
      if (!committed) continue;
      all.wanted_voters.value = *wanted;
    }
    co_return co_await store_report(context_, all);
  }
}

/// All members of a shard hash their content at one revision, so that the client can compare the hashes.
task<answer> store_service::check(const question& request) const {
  registry_session session(context_);
  const auto all = co_await session.read();
  if (!context_.shard_manager) reject(api::service_unavailable("the shard map is not loaded yet"));
  const auto found = co_await context_.shards_client().status();
  if (found->members.size() < found->map.shards.size())
    reject(api::service_unavailable(
        "a shard did not respond, so it cannot be checked; 'troupe store shards' shows which one"));
  auto wanted = wanted_revisions(request.body);
  json::object body;
  std::vector<task<>> hashes;
  auto& reports = body["shards"].emplace_array();
  reports.reserve(found->members.size()); // The tasks write into the elements, so the arrays must not reallocate.
  for (const auto& [shard, status] : found->members) {
    const std::int64_t revision = wanted[shard] > 0 ? wanted[shard] : status.revision;
    reports.push_back(json::object{{"id", shard}, {"revision", revision}});
    auto& members = reports.back().as_object()["members"].emplace_array();
    members.reserve(status.members.size());
    for (const auto& member : status.members) {
      members.push_back(json::object{{"id", member.id}, {"name", all.name_of(cluster::node_of(member.id))}});
      hashes.push_back(hash_member(context_, shard, member.id, revision, members.back().as_object()));
    }
  }
  co_await when_all(std::move(hashes));
  co_return json_response(body);
}

} // namespace troupe::actors::join
