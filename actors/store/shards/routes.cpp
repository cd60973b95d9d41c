#include "actors/framework/health/reporter.hpp"
#include "actors/store/shards/shards.hpp"
#include "policies/framework/health/problems/shard_unavailable.hpp"
#include <algorithm>

// Chooses the members that serve this host. All of the fittest members are offered to the directory as "store/<shard>".
// It prefers the local one, and otherwise keeps its choice until that is withdrawn or lost.
namespace troupe::actors::shards {

using policies::cluster::member_fitness;

bool member_router::has_impaired_disk() const {
  const auto& fitness = *host_.env->fitness();
  return fitness.has(impairment::disk_hung) || fitness.has(impairment::disk_stalled) ||
         fitness.has(impairment::disk_full);
}

bool member_router::is_withdrawn(std::uint32_t shard, const candidate& local) const {
  return local.member.node == 0 && withdrawn_.contains(shard) && withdrawn_.at(shard) == local.handle.id();
}

/// Returns the shards that have no settled member on this host. Only these need checks and a timer.
std::vector<std::uint32_t> member_router::unsettled_shards() const {
  std::vector<std::uint32_t> out;
  if (!host_.config.has_store || has_impaired_disk() || withdrawn_.contains(0)) out.push_back(0);
  if (!map_.current()) return out;
  for (const auto& s : map_.current()->shards) {
    const auto local = local_.find(s.id);
    const bool is_settled = local && settled_.contains(s.id) && settled_.at(s.id) == local.id() && host_.is_local(s);
    if (s.id != 0 && (!is_settled || has_impaired_disk())) out.push_back(s.id);
  }
  return out;
}

task<> member_router::check_fitness(std::uint32_t shard, candidate& checked) const {
  const store::client member(host_.self->core(), checked.handle, host_.config.probe_timeout);
  const auto status = co_await member.status().or_error();
  if (!status || status->failed) co_return;
  const auto& s = *status;
  const auto node = policies::cluster::node_of(s.self);
  const auto* known = map_.find(shard);
  const bool is_leaving = host_.nodes && std::ranges::any_of(*host_.nodes, [node](const auto& n) {
                            return n.id == node && (n.leaving != 0 || !n.has(policies::cluster::component::store));
                          });
  bool stays = !is_leaving && (!known || host_.is_host(*known, node));
  if (checked.member.node == 0 ? has_impaired_disk() : host_.env->fitness()->is_peer_impaired(node)) stays = false;
  if (stays && is_withdrawn(shard, checked)) {
    const auto current = co_await member.committed_revision().or_error(); // It succeeds once the member has caught up.
    stays = bool(current);
  }
  checked.fitness = policies::cluster::fitness_of(
      {.has_data = s.applied_index > 0,
       .has_leader = s.leader != 0,
       .in_group = std::ranges::find(s.members, s.self, &store::store_member::id) != s.members.end(),
       .stays = stays});
}

void member_router::route() {
  route_again_ = routing_;
  if (routing_ || unsettled_shards().empty()) return;
  routing_ = true;
  start_task(choose_members());
}

task<> member_router::choose_members() {
  const auto listing = caf::actor_cast<directory::listing_actor>(host_.directory);
  const std::string all_stores = "store/";
  const auto providers =
      co_await host_.self->request(listing, host_.config.timeout, list_atom::value, all_stores).or_error();
  if (!providers) co_return finish_routing();
  std::map<std::uint32_t, std::vector<candidate>> candidates;
  std::vector<task<>> checks;
  const auto unsettled = unsettled_shards();
  for (const auto shard : unsettled) {
    const auto prefix = roles::store_shard(shard).name() + "/member/";
    auto& found = candidates[shard];
    for (const auto& member : providers->items)
      if (member.role.starts_with(prefix))
        found.push_back({member, caf::actor_cast<store::store_actor>(member.handle)});
    if (std::ranges::none_of(found, [&](const candidate& each) { return is_withdrawn(shard, each); }))
      withdrawn_.erase(shard);
    for (auto& each : found)
      checks.push_back(check_fitness(shard, each));
  }
  co_await when_all(std::move(checks));
  for (const auto& [shard, found] : candidates)
    if (!found.empty()) offer_best(shard, found, *providers);
  finish_routing();
}

void member_router::offer_best(std::uint32_t shard, const std::vector<candidate>& found,
                               const directory::provider_list& providers) {
  const auto best = std::ranges::max_element(found, {}, &candidate::fitness)->fitness;
  if (best == member_fitness::unreachable) return;
  const auto role = roles::store_shard(shard).name();
  // Offers go first, so that the role is never without a provider.
  for (const bool offering : {true, false})
    for (const auto& each : found) {
      const auto& member = each.member;
      const bool is_offered = std::ranges::any_of(
          providers.items, [&](const auto& p) { return p.role == role && p.handle == member.handle; });
      if ((each.fitness == best) != offering || is_offered == offering) continue;
      if (member.node == 0 && offering) {
        // Only the replica manager knows when a repaired replica of shard 0 may serve for the first time.
        if (shard == 0 && !is_withdrawn(shard, each)) continue;
        withdrawn_.erase(shard);
      } else if (member.node == 0) {
        withdrawn_[shard] = each.handle.id();
      }
      const auto handle = offering ? member.handle : caf::strong_actor_ptr();
      if (member.node == 0)
        host_.self->send(host_.directory, offer_atom::value, role, handle);
      else
        host_.self->send(host_.directory, offer_atom::value, role, handle, member.node);
    }
  settled_.erase(shard);
  for (const auto& each : found)
    if (each.fitness == member_fitness::healthy && each.handle == local_.find(shard))
      settled_[shard] = each.handle.id();
}

void member_router::finish_routing() {
  constexpr caf::timespan search_interval = std::chrono::milliseconds(50);
  routing_ = false;
  if (route_again_) return route();
  const auto pending = unsettled_shards();
  if (map_.current())
    for (const auto& s : map_.current()->shards)
      health::reporter(*host_.self)
          .set(health::shard_unavailable, roles::store_shard(s.id).name(),
               s.id == 0 || host_.members.find(s.id) || local_.find(s.id) ? "" : "no member of the shard responds");
  if (pending.empty()) return;
  const bool is_served = std::ranges::all_of(pending, [this](auto shard) { return bool(host_.members.find(shard)); });
  timer_.restart(is_served ? host_.config.route_interval : search_interval);
}

} // namespace troupe::actors::shards
