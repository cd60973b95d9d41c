#include "actors/store/shards/shards.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>

// Chooses the members that serve this host. All of the fittest members are offered to the directory as "store/<shard>".
// It prefers the local one, and otherwise keeps its choice until that is withdrawn or lost.
namespace troupe::actors::shards {

using policies::cluster::member_fitness;

/// Returns the shards that have no settled member on this host. Only these need checks and a timer.
std::vector<std::uint32_t> shards_state::unsettled_shards() const {
  std::vector<std::uint32_t> out;
  if (!config.has_store) out.push_back(0);
  if (!map) return out;
  for (const auto& s : map->shards) {
    const auto local = own.find(s.id);
    const bool is_settled = local != own.end() && local->second.settled && is_host(s, config.store.self);
    if (s.id != 0 && !is_settled) out.push_back(s.id);
  }
  return out;
}

member_fitness shards_state::fitness_of(std::uint32_t shard, const store::store_status& s) const {
  if (s.failed) return member_fitness::unreachable;
  const auto node = policies::cluster::node_of(s.self);
  const auto* known = map ? map->find(shard) : nullptr;
  const bool is_leaving = nodes && std::ranges::any_of(*nodes, [node](const auto& n) {
                            return n.id == node && (n.leaving != 0 || !n.has(policies::cluster::component::store));
                          });
  return policies::cluster::fitness_of(
      {.has_data = s.applied_index > 0,
       .has_leader = s.leader != 0,
       .in_group = std::ranges::find(s.members, s.self, &store::store_member::id) != s.members.end(),
       .stays = !is_leaving && (!known || is_host(*known, node))});
}

void shards_state::route() {
  route_again = routing;
  if (routing || unsettled_shards().empty()) return;
  routing = true;
  self->request(caf::actor_cast<directory::listing_actor>(directory), config.timeout, list_atom::value,
                std::string("store/"))
      .then([this](const directory::provider_list& providers) { probe(providers); },
            [this](caf::error&) { finish_routing(); });
}

void shards_state::probe(const directory::provider_list& providers) {
  struct round {
    directory::provider_list providers;
    candidates found{};
    std::size_t pending = 1;
  };
  const auto r = std::make_shared<round>(round{providers});
  const auto finish_one = [this, r] {
    if (--r->pending > 0) return;
    for (const auto& [shard, found] : r->found)
      offer_best(shard, found, r->providers);
    finish_routing();
  };
  for (const auto shard : unsettled_shards()) {
    const auto prefix = store_role(shard) + "/member/";
    for (const auto& member : providers.items) {
      if (!member.role.starts_with(prefix)) continue;
      const auto index = r->found[shard].size();
      r->found[shard].push_back({member});
      ++r->pending;
      self->request(caf::actor_cast<store::store_actor>(member.handle), config.probe_timeout, status_atom::value)
          .then(
              [this, r, shard, index, finish_one](const store::store_status& status) {
                r->found[shard][index].fitness = fitness_of(shard, status);
                finish_one();
              },
              [finish_one](caf::error&) { finish_one(); });
    }
  }
  finish_one();
}

void shards_state::offer_best(std::uint32_t shard, const std::vector<candidate>& found,
                              const directory::provider_list& providers) {
  const auto best = std::ranges::max_element(found, {}, &candidate::fitness)->fitness;
  if (best == member_fitness::unreachable) return;
  const auto role = store_role(shard);
  // Offers go first, so that the role is never without a provider.
  for (const bool offering : {true, false})
    for (const auto& each : found) {
      const auto& member = each.member;
      const bool is_offered = std::ranges::any_of(
          providers.items, [&](const auto& p) { return p.role == role && p.handle == member.handle; });
      if ((each.fitness == best) != offering || is_offered == offering) continue;
      const auto handle = offering ? member.handle : caf::strong_actor_ptr();
      if (member.node == 0)
        self->send(directory, offer_atom::value, role, handle);
      else
        self->send(directory, offer_atom::value, role, handle, member.node);
    }
  const auto local = own.find(shard);
  if (local == own.end()) return;
  const auto handle = caf::actor_cast<caf::strong_actor_ptr>(local->second.handle);
  local->second.settled = std::ranges::any_of(found, [&](const candidate& each) {
    return each.member.handle == handle && each.fitness == member_fitness::healthy;
  });
}

void shards_state::finish_routing() {
  constexpr caf::timespan search_interval = std::chrono::milliseconds(50);
  routing = false;
  if (route_again) return route();
  const auto pending = unsettled_shards();
  if (pending.empty()) return;
  const bool is_served = std::ranges::all_of(pending, [this](auto shard) { return bool(members.find(shard)); });
  self->delayed_send(self, is_served ? config.route_interval : search_interval, run_atom::value, ++route_timer);
}

} // namespace troupe::actors::shards
