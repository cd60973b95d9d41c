#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/group.hpp"
#include "actors/store/shards/shards.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::shards {

namespace {

task<> add_status(store::client member, std::uint32_t shard, shards_status& found) {
  auto status = co_await member.status().or_error();
  if (status) found.members.emplace_back(shard, std::move(*status));
}

} // namespace

bool host_context::is_host(const policies::cluster::shard& shard, std::uint64_t node) const {
  if (shard.hosts.empty() || shard.hosts.contains(node)) return true;
  return nodes && policies::cluster::hosts_of(shard, *nodes).contains(node);
}

store::client host_context::client_of(store::store_actor member) const {
  return {self->core(), std::move(member), config.timeout};
}

void shards_state::map_changed() {
  host.members.follow(*map.current());
  router.route();
  if (!host.config.has_store) return;
  local.reconcile();
  if (map.current()->shards.size() > 1) leader_timer.start(host.config.spread_interval);
}

task<shared<shards_status>> shards_state::gather(bool only_own) {
  if (!map.current()) throw request_error(make_error(errc::unavailable, "the shard map is not loaded yet"));
  shards_status found;
  found.map = *map.current();
  std::vector<task<>> requests;
  for (const auto& shard : found.map.shards) {
    const auto member = only_own ? local.find(shard.id) : host.members.find(shard.id);
    if (member) requests.push_back(add_status(host.client_of(member), shard.id, found));
  }
  co_await when_all(std::move(requests));
  std::ranges::sort(found.members, {}, [](const auto& each) { return each.first; });
  co_return share(std::move(found));
}

task<> shards_state::check_leaders() {
  if (!map.current() || map.current()->shards.size() <= 1) co_return;
  leader_timer.start(host.config.spread_interval);
  const auto found = co_await gather(true);
  local.watch_over(*found);
  spread(*found);
  for (const auto& [id, status] : found->members)
    if (const auto* shard = map.find(id); shard && !host.is_local(*shard)) start_task(local.retire(id, status.self));
}

/// Spreads the leaders of the shards over the voters.
void shards_state::spread(const shards_status& all) {
  const auto now = host.self->clock().now().time_since_epoch();
  std::vector<policies::cluster::shard_leadership> led;
  for (auto& [id, status] : all.members) {
    auto& one = led.emplace_back();
    one.shard = id;
    one.leader = policies::cluster::node_of(status.leader);
    const auto required_index = lag[id].advance(now, status.commit_index);
    for (auto& m : store::group_members_of(status)) {
      const auto node = policies::cluster::node_of(m.id);
      m.impaired = host.env->fitness()->is_peer_impaired(node) || host.env->fitness()->is_partitioned(node);
      if (m.voter && !status.changing && policies::cluster::is_ready_to_vote(m, required_index))
        one.ready.push_back(node);
    }
  }
  auto wanted = policies::cluster::spread(led, host.config.store.self);
  if (!wanted) return;
  auto member = local.find(wanted->shard);
  if (!member) return;
  store::leadership_transfer transfer;
  for (auto& [id, status] : all.members)
    for (auto& m : status.members)
      if (id == wanted->shard && m.voter && policies::cluster::node_of(m.id) == wanted->to) transfer.to = m.id;
  spdlog::info("shards: leader_moves shard={} to={}", wanted->shard, wanted->to);
  host.client_of(member).execute(transfer).then(
      [](const shared<store::command_response>&) {},
      [](caf::error& e) { spdlog::info("shards: leader_stays why=\"{}\"", text_of(e)); });
}

std::vector<std::uint64_t> shards_state::allowed_members(std::uint32_t shard) const {
  std::vector<std::uint64_t> out;
  auto* s = map.find(shard);
  if (!s || !s->in_memory || !host.nodes) return out;
  for (auto& n : *host.nodes)
    if (auto member = policies::cluster::member_of(*s->in_memory, n.id);
        member && n.has(policies::cluster::component::store))
      out.push_back(*member);
  return out;
}

shards_shell::behavior_type shards(shards_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, shards_config config) {
  auto& s = self->state;
  s.host.env = std::move(env);
  s.host.config = std::move(config);
  if (!s.host.config.replicas.storages)
    s.host.config.replicas.storages = store::replica_directories(s.host.config.store.path);
  s.host.directory = directory;
  self->set_down_handler([&s](caf::down_msg& down) {
    s.map.unsubscribe(down.source);
    s.local.down(down);
  });
  self->set_exit_handler([self](caf::exit_msg& exit) {
    self->state.local.stop();
    self->quit(std::move(exit.reason));
  });
  s.host.members.bind(dependencies(self, directory), [&s](std::uint32_t shard) {
    s.router.route();
    if (shard == 0) s.map.shard_0_changed();
  });
  s.host.members.follow(shard_map{});
  const shards_shell handle(self);
  s.fitness_subscription = s.host.env->fitness()->subscribe(any_actor(handle).handle());
  dependencies(self, directory).subscribe(roles::membership);
  directory::offer(directory, roles::shard_manager, self);
  s.router.route();
  tell_state(self, [&s] {
    auto state = s.map.describe();
    state["members"] = s.local.describe();
    return state;
  });
  return {
      [&s](watch_atom, const caf::actor& subscriber) { s.map.subscribe(subscriber); },
      [&s](fitness_changed_atom) { s.router.route(); },
      [&s](read_atom) { return s.map.confirm(); },
      [self](status_atom) { return self->respond_with(self->state.gather(false)); },
      [&s](nodes_atom, const shared<node_list>& nodes) {
        s.host.nodes = nodes;
        if (s.map.current()) s.map_changed();
      },
      [&s](store::member_atom, std::uint32_t shard) { return s.allowed_members(shard); },
      [self](store::ballot_atom, std::uint32_t shard, const policies::cluster::ballot& ballot) {
        const auto record = [ballot](const auto& before) { return policies::cluster::with_voters(before, ballot); };
        // The leader repeats its current voters in every round. A write would restart any running move.
        if (ballot.voters.size() == 1) return self->respond_with(self->state.map.change_group(shard, record));
        // The voters may change only after shard 0 itself has confirmed the ballot.
        return self->respond_with(self->state.map.write_group(shard, record));
      },
      [&s](event_atom, const shared<store::event_batch>& batch) { s.map.events(*batch); },
      [&s](open_atom, std::uint32_t shard, const opened_files& found) { s.local.opened(shard, found); },
  };
}

} // namespace troupe::actors::shards
