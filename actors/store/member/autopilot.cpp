#include "actors/store/member/autopilot.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/group.hpp"
#include "policies/framework/health/problems/membership_change_failing.hpp"
#include "policies/framework/health/problems/shard_degraded.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <fmt/ranges.h>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

namespace {

std::string_view verb_of(policies::cluster::member_step_kind k) {
  using enum policies::cluster::member_step_kind;
  return k == add_voter ? "promote" : k == add_learner ? "learn" : k == remove ? "remove" : "hand_over";
}

std::uint32_t wanted_voters_in(const mvcc::range_response& found) {
  if (found.kvs.empty()) return policies::cluster::autopilot_config{}.voters;
  if (const auto wanted = policies::cluster::parse_wanted_voters(*found.kvs.front()->value)) return *wanted;
  throw request_error(make_error(errc::storage_failed, "the stored number of voters cannot be read"));
}

/// Returns 0 unless the group has exactly one voter.
std::uint64_t only_voter(const store_status& s) {
  if (s.changing || std::ranges::count(s.members, true, &store_member::voter) != 1) return 0;
  return std::ranges::find(s.members, true, &store_member::voter)->id;
}

policies::cluster::ballot ballot_for(const store_status& s, const autopilot_state::steps& wanted) {
  std::vector<std::uint64_t> voters;
  for (auto& m : s.members)
    if (m.voter) voters.push_back(m.id);
  policies::cluster::ballot b;
  b.leader = s.self;
  b.term = s.term;
  b.voters.push_back(voters);
  if (auto next = policies::cluster::voters_after(voters, wanted); next != voters) b.voters.push_back(std::move(next));
  return b;
}

void report_rejected_change(const autopilot_state& s, const caf::error& error) {
  health::reporter(*s.self).raise(health::membership_change_failing, fmt::format("store/{}", s.config.shard),
                                  "cannot change the shard's members: " + text_of(error));
}

/// Whether the store has a member's node record although the node list lacks it. Such a member must not be removed.
task<bool> has_unread_record(autopilot_state& s, const store_status& status) {
  for (const auto& each : status.members) {
    const auto id = policies::cluster::node_of(each.id);
    if (std::ranges::find(*s.nodes, id, &policies::cluster::node_record::id) != s.nodes->end()) continue;
    if (!s.shard_0) co_return true;
    mvcc::range_request range;
    range.keys.key = policies::cluster::node_record_key(id);
    const auto found = co_await s.client_of(s.shard_0).range(std::move(range));
    if (!found->kvs.empty()) co_return true;
  }
  co_return false;
}

} // namespace

void autopilot_state::again() {
  self->after("check_members", tick_delay(self->clock(), config.interval), [this] { start_task(look()); });
}

void autopilot_state::end_idle() {
  if (idle_timer.is_pending()) idle_timer.restart({});
}

task<> autopilot_state::look() {
  if (!store || !shard_0 || !nodes || (config.shard != 0 && !map)) co_return again();
  try {
    const auto status = co_await client_of(store).status();
    meter->show(status);
    report_redundancy(status);
    if (!status.leading) heard.clear();
    if (!status.leading) health::reporter(*self).clear_all(health::membership_change_failing);
    if (!status.leading || status.changing) co_return again();

    mvcc::range_request range;
    range.keys.key = policies::cluster::wanted_voters_key;
    range.linearizable = false; // A stale value is acceptable, because the next round reads it again.
    const auto found = co_await client_of(shard_0).range(std::move(range));
    config.rules.voters = wanted_voters_in(*found);

    std::vector<std::uint64_t> allowed;
    if (config.ballots) {
      allowed = co_await self->request(config.ballots, config.timeout, member_atom::value, config.shard);
    } else {
      allowed = co_await durable_members(status);
    }
    std::uint64_t preferred_voter = 0;
    if (follows_shard_0(status)) {
      const auto first = co_await client_of(shard_0).status();
      preferred_voter = member_on(status, policies::cluster::node_of(only_voter(first)));
    }
    auto wanted = decide(status, std::move(allowed), preferred_voter);
    if (!wanted.empty()) {
      const bool must_wait = co_await has_unread_record(*this, status);
      if (must_wait) wanted = {}; // The membership actor reports an unreadable record.
    }
    if (config.ballots) {
      // A volatile shard records its voters before they change, so that the loss of a majority can be detected.
      const auto ballot = ballot_for(status, wanted);
      const bool recorded =
          co_await self->request(config.ballots, config.timeout, ballot_atom::value, config.shard, ballot);
      if (!recorded) co_return again();
    }
    if (wanted.empty()) health::reporter(*self).clear_all(health::membership_change_failing);
    const bool is_alone = nodes->size() == 1 && status.members.size() == 1 && config.shard == 0;
    if (wanted.empty() && is_alone) co_return idle_timer.start(tick_delay(self->clock(), 10 * config.interval));
    if (wanted.empty()) co_return again();
    co_await carry_out(status.term, wanted);
  } catch (const request_error& error) {
    report_rejected_change(*this, error.cause());
    again();
  }
}

task<std::vector<std::uint64_t>> autopilot_state::durable_members(const store_status& s) {
  std::vector<std::uint64_t> out;
  const auto known = nodes;
  for (const auto& node : *known) {
    if (!node.has(policies::cluster::component::store) || released.contains(node.id)) continue;
    out.push_back(member_on(s, node.id));
    if (out.back() == node.id || std::ranges::find(s.members, out.back(), &store_member::id)->alive) continue;
    // After a rollback, the node runs its repaired files under its own ID.
    if (repaired.try_emplace(node.id).second)
      dependencies(self, directory).bind(roles::store_member(config.shard, node.id), repaired[node.id]);
    if (!repaired[node.id]) continue;
    const client member(self->core(), repaired[node.id], config.interval);
    const auto running = co_await member.status().or_error();
    if (running && !running->supports_repair) out.back() = node.id;
  }
  co_return out;
}

void autopilot_state::report_redundancy(const store_status& s) const {
  std::vector<std::string> names;
  if (s.leading) {
    const auto* placed = map ? map->find(config.shard) : nullptr;
    const auto hosts = policies::cluster::hosts_of(placed ? *placed : policies::cluster::shard{}, *nodes);
    for (const auto id : policies::cluster::hosts_without_replica(group_members_of(s), hosts))
      names.push_back(std::ranges::find(*nodes, id, &policies::cluster::node_record::id)->name);
  }
  health::reporter(*self).set(
      health::shard_degraded, roles::store_shard(config.shard).name(),
      names.empty() ? "" : fmt::format("the shard has no working replica on {}", fmt::join(names, ", ")));
}

/// Shards with one voter each keep it on the same node. Otherwise, the failure of any of those nodes stops the cluster.
bool autopilot_state::follows_shard_0(const store_status& s) const {
  const auto* own = map ? map->find(config.shard) : nullptr;
  return own && !own->in_memory && own->hosts.empty() && s.members.size() > 1 && only_voter(s) != 0;
}

/// The nodes that are being taken out.
std::set<std::uint64_t> autopilot_state::leaving() {
  std::set<std::uint64_t> out;
  auto now = self->clock().now();
  for (auto& n : *nodes) {
    if (n.removed || n.leaving == 0) {
      removals.erase(n.id);
      continue;
    }
    auto& [which, since] = removals[n.id];
    if (std::exchange(which, n.leaving) != n.leaving) since = now;
    if (now - since < config.leaving_max) out.insert(n.id);
  }
  return out;
}

void autopilot_state::nodes_changed(const shared<node_list>& now) {
  nodes = now;
  if (config.shard != 0) return;
  const dependencies needs(self, directory);
  for (const auto& n : *nodes) {
    const bool has_changed = !n.removed && n.placed && n.placed->generation > 1;
    if (has_changed && !n.has(policies::cluster::component::store)) {
      repaired.erase(n.id); // The declaration below replaces the one for the same role.
      if (const auto [at, is_new] = released.try_emplace(n.id); is_new)
        needs.bind(roles::store_member(0, n.id), at->second);
    } else if (released.contains(n.id)) {
      needs.forget(roles::store_member(0, n.id));
      released.erase(n.id);
    }
  }
}

/// Moves the group to the shard's hosts: first they catch up, then they get the votes, and then the others leave.
policies::cluster::group_view autopilot_state::on_hosts(policies::cluster::group_view view) {
  namespace cluster = policies::cluster;
  const auto* placed = map ? map->find(config.shard) : nullptr;
  if (!placed || placed->hosts.empty()) {
    ready_hosts.clear();
    return view;
  }
  const auto hosts = cluster::hosts_of(*placed, *nodes);
  const auto now = self->clock().now();
  if (!cluster::hosts_are_ready(view, hosts)) {
    ready_hosts.clear();
    return cluster::restricted_to(std::move(view), hosts, cluster::former_hosts::keep);
  }
  if (std::exchange(ready_hosts, hosts) != hosts) ready_since = now;
  const auto action = now < ready_since + config.drain_time ? cluster::former_hosts::demote
                                                            : cluster::former_hosts::remove;
  return cluster::restricted_to(std::move(view), hosts, action);
}

autopilot_state::steps autopilot_state::decide(const store_status& s, std::vector<std::uint64_t> allowed,
                                               std::uint64_t preferred_voter) {
  auto now = self->clock().now();
  const auto required_index = lag.advance(now.time_since_epoch(), s.commit_index);
  policies::cluster::group_view view{s.self, required_index, {}, std::move(allowed), {}, preferred_voter};
  const auto going = leaving();
  for (auto member : view.control_plane)
    if (going.contains(policies::cluster::node_of(member))) view.leaving.insert(member);
  // A node learns from its own member that it has lost the store, so that member stays a learner while it runs.
  for (const auto& [node, member] : released) {
    if (!member) continue;
    view.control_plane.push_back(member_on(s, node));
    view.leaving.insert(member_on(s, node));
  }
  for (auto& m : s.members) {
    auto& last = heard.try_emplace(m.id, now).first->second;
    if (m.alive) last = now;
    auto dead = std::chrono::duration_cast<std::chrono::seconds>(now - last).count();
    const auto& hosts = config.fitness;
    const bool impaired =
        hosts && (m.id == s.self ? hosts->is_impaired() : hosts->is_peer_impaired(policies::cluster::node_of(m.id)));
    view.members.push_back({m.id, m.voter, m.match, m.alive, dead, impaired});
  }
  if (config.ballots) return policies::cluster::next_change(on_hosts(std::move(view)), config.rules);
  return policies::cluster::next_durable_change(on_hosts(std::move(view)), config.rules);
}

task<> autopilot_state::carry_out(std::uint64_t term, const steps& wanted) {
  member_change change;
  for (auto& step : wanted) {
    spdlog::info("store: membership shard={} step={} member={}", config.shard, verb_of(step.what), step.id);
    change.steps.push_back({static_cast<member_change::kind>(step.what), step.id});
  }
  bool leave = wanted.front().what == policies::cluster::member_step_kind::hand_over;
  auto command = leave ? command_request(leadership_transfer{wanted.front().id}) : command_request(std::move(change));
  // What was decided for one term may be wrong in the next.
  const auto request = share(std::move(command));
  const auto changed = co_await self->request(store, config.timeout, call_atom::value, term, request).or_error();
  if (changed) co_return self->defer("check_members", [this] { start_task(look()); });
  spdlog::info("store: membership_refused why=\"{}\"", text_of(changed.error()));
  throw request_error(changed.error());
}

namespace {

api::json::object describe(const autopilot_state& s) {
  auto now = s.self->clock().now();
  return {{"shard", s.config.shard},
          {"member", s.store ? s.store.id() : 0},
          {"nodes", s.nodes ? s.nodes->size() : 0},
          {"heard", listed(s.heard, [&](auto& each) { // Only the one beside the leader looks after others.
             auto ago = std::chrono::duration_cast<std::chrono::milliseconds>(now - each.second).count();
             return api::json::object{{"member", each.first}, {"agoMs", ago}};
           })}};
}

} // namespace

placement_listener_actor::behavior_type autopilot(autopilot_state::self_pointer self,
                                                  directory::directory_actor directory, autopilot_settings config) {
  self->state.config = config;
  self->state.meter.emplace(config.shard);
  auto& s = self->state;
  s.directory = directory;
  const dependencies needs(self, directory);
  needs.subscribe(roles::membership);
  needs.bind(roles::store_shard(0), s.shard_0);
  needs.bind(roles::own_store_member(config.shard, config.member), s.store);
  if (config.shard != 0) needs.subscribe(roles::shard_manager);
  self->state.again();
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](nodes_atom, const shared<node_list>& nodes) {
        self->state.nodes_changed(nodes);
        self->state.end_idle();
      },
      [=](changed_atom, const shared<shards::shard_map>& map) { self->state.map = map; },
  };
}

} // namespace troupe::actors::store
