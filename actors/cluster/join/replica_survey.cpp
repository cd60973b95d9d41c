#include "actors/cluster/join/replica_survey.hpp"
#include "actors/store/interface/group.hpp"
#include <algorithm>

namespace troupe::actors::join {

namespace {

namespace joining = policies::joining;

constexpr std::chrono::seconds leader_status_timeout{2};

joining::surveyed_shard assess_replicas(const registrar_context& context, const registry& all,
                                        const policies::cluster::shard& shard, const store::store_status& status,
                                        std::uint64_t required_index) {
  const auto nodes = all.records();
  const auto hosts = policies::cluster::hosts_of(shard, nodes);
  const auto reachable = context.reachable_nodes();
  const auto members = store::group_members_of(status);
  joining::surveyed_shard out{.id = shard.id};
  out.voters = static_cast<std::size_t>(std::ranges::count(status.members, true, &store::store_member::voter));
  for (const auto& node : nodes) {
    const auto id = policies::cluster::newest_member(members, node.id);
    const auto member = std::ranges::find(members, id, &policies::cluster::group_member::id);
    joining::surveyed_replica replica{.node = node.id, .name = node.name};
    replica.is_member = member != members.end();
    replica.voter = replica.is_member && member->voter;
    replica.stays = hosts.contains(node.id) && node.leaving == 0;
    if (!replica.voter && !replica.stays) continue;
    if (!reachable.contains(node.id))
      replica.condition = joining::replica_condition::unreachable;
    else if (is_host_impaired(context, node.id))
      replica.condition = joining::replica_condition::impaired;
    else if (!replica.is_member || !policies::cluster::is_ready_to_vote(*member, required_index))
      replica.condition = joining::replica_condition::catching_up;
    out.replicas.push_back(std::move(replica));
  }
  return out;
}

bool has_lagging_member(const joining::surveyed_shard& shard) {
  return std::ranges::any_of(shard.replicas, [](const auto& each) {
    return each.is_member && each.condition == joining::replica_condition::catching_up;
  });
}

task<> survey_shard_replicas(const registrar_context& context, const registry& all,
                             const policies::cluster::shard& shard, joining::surveyed_shard& out) {
  out.id = shard.id;
  const auto lookup = context.directory_client();
  try {
    auto member = co_await lookup.current(roles::store_shard(shard.id));
    if (!member) co_return;
    const store::client nearest(context.core, member, leader_status_timeout);
    const auto known = co_await nearest.status();
    if (!known.leading) member = co_await lookup.current(roles::store_member(shard.id, known.leader));
    if (!member) co_return;
    const store::client leader(context.core, member, leader_status_timeout);
    auto status = co_await leader.status();
    const auto required_index = status.commit_index;
    const auto deadline = context.steady_now() + policies::cluster::member_lag_max;
    while (status.leading) {
      out = assess_replicas(context, all, shard, status, required_index);
      if (!has_lagging_member(out) || context.steady_now() >= deadline) break;
      co_await wait_for(context.core, context.config.vote_interval);
      status = co_await leader.status();
    }
  } catch (const request_error&) {
    out.replicas.clear(); // Callers see a shard without a leader.
  }
}

} // namespace

bool is_host_impaired(const registrar_context& context, std::uint64_t node) {
  const auto& hosts = *context.env->fitness();
  return node == context.config.node_id ? hosts.is_impaired() : hosts.is_peer_impaired(node);
}

task<std::vector<joining::surveyed_shard>> survey_replicas(const registrar_context& context, const registry& all) {
  auto range = shards::map_range();
  range.linearizable = false;
  const auto found = co_await context.store_client().range(std::move(range));
  const auto stored = shards::stored_map_in(*found).value_or(shards::stored_map{}); // See ShardMapUnreadable.
  std::vector<joining::surveyed_shard> out(stored.map.shards.size());
  std::vector<task<>> surveys;
  surveys.reserve(out.size());
  for (std::size_t i = 0; i < out.size(); ++i)
    surveys.push_back(survey_shard_replicas(context, all, stored.map.shards[i], out[i]));
  co_await when_all(std::move(surveys));
  co_return out;
}

} // namespace troupe::actors::join
