#include "actors/cluster/join/handover.hpp"
#include "actors/cluster/join/replica_survey.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/group.hpp"
#include "policies/cluster/join/departure.hpp"
#include "policies/framework/health/problems/shard_abandoned.hpp"
#include "policies/framework/peer_error.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

namespace joining = policies::joining;
using policies::cluster::component;
using policies::cluster::node_of;

/// An older `leaving` mark may belong to an abandoned removal.
constexpr std::int64_t renew_after_seconds = 30;
constexpr std::chrono::seconds replica_wait_per_request{5};

joining::shard_votes votes_of(std::uint32_t shard, const store::store_status& s) {
  joining::shard_votes out{shard, node_of(s.leader), s.changing, {}};
  for (auto& m : s.members)
    (m.voter ? out.voters : out.learners).insert(node_of(m.id));
  return out;
}

/// Returns the votes as the members that serve this host know them. A shard that does not respond has no leader.
task<std::vector<joining::shard_votes>> read_votes(const registrar_context& context) {
  std::vector<joining::shard_votes> votes(1);
  if (!context.shard_manager) {
    const auto status = co_await context.store_client().status().or_error();
    if (status) votes.front() = votes_of(0, *status);
    co_return votes;
  }
  const auto found = co_await context.shards_client().status().or_error();
  if (!found) co_return votes;
  votes.clear();
  for (const auto& shard : (*found)->map.shards) {
    votes.emplace_back().shard = shard.id;
    for (const auto& [id, member] : (*found)->members)
      if (id == shard.id) votes.back() = votes_of(id, member);
    votes.back().hosts = shard.hosts;
  }
  co_return votes;
}

task<> request_leadership(const registrar_context& context) {
  try {
    const auto status = co_await context.store_client().status();
    const store::command_request transfer =
        store::leadership_transfer{store::member_on(status, context.config.node_id)};
    co_await context.store_client().execute(transfer);
  } catch (const request_error& error) {
    spdlog::info("registrar: leader_stays why=\"{}\"", error.what());
  }
}

/// Gives up the expendable shards that only an unreachable node has, unless its removal would be rejected anyway.
/// Returns false if it has tried to change the shard map.
task<bool> abandon_shards(const registrar_context& context, const registry_session& session, std::uint64_t node,
                          joining::departure_view view) {
  const auto is_lost = [node](const joining::shard_votes& s) { return s.hosts == std::set{node} && s.leader == 0; };
  if (view.stays || view.reachable.contains(node) || std::ranges::none_of(view.shards, is_lost)) co_return true;
  const auto stored = co_await session.read_shard_map();
  auto next = stored.map;
  std::vector<std::uint32_t> abandoned;
  for (auto& s : view.shards) {
    if (!is_lost(s) || !policies::cluster::is_expendable(next, s.shard) || next.find(s.shard)->hosts != s.hosts)
      continue;
    next = policies::cluster::with_restarted_shard(std::move(next), s.shard);
    s.hosts.clear();
    abandoned.push_back(s.shard);
  }
  if (abandoned.empty() || joining::judge_departure(node, view).what == joining::departure::verdict::refused)
    co_return true;
  const bool committed = co_await session.commit(shards::map_update(next, stored.revision));
  if (!committed) co_return false;
  for (const auto shard : abandoned)
    health::reporter(context.core.self())
        .record(health::shard_abandoned, roles::store_shard(shard).name(),
                "the shard's only host was removed while it was unreachable, so the shard is now empty and volatile");
  co_await context.shards_client().current_map(); // The next attempt must see the change.
  co_return false;
}

api::status handover_failure(const std::string& name, const joining::departure& verdict, bool stays) {
  if (verdict.what != joining::departure::verdict::wait) return {409, "Conflict", verdict.why, {}};
  if (stays)
    return api::service_unavailable(
        fmt::format("the store was not removed from {}, because the other nodes could not take over its role: {}. "
                    "'troupe store members' shows the missing members; try again when they are back",
                    name, verdict.why));
  return api::service_unavailable(
      fmt::format("{0} was not removed, because the other nodes could not take over its role: {1}. 'troupe store "
                  "members' shows the missing members; when they are back, run 'troupe node remove {0}' again",
                  name, verdict.why));
}

} // namespace

task<bool> store_handover::release(const registry::entry<policies::cluster::node_record>& node, const registry& all,
                                   bool stays) {
  auto record = node.value;
  const auto votes = co_await read_votes(context_);
  const joining::departure_view view{all.records(), context_.reachable_nodes(), votes, stays};
  const bool is_current = co_await abandon_shards(context_, session_, record.id, view);
  if (!is_current) co_return false;
  const auto verdict = joining::judge_departure(record.id, view);
  const bool is_free = verdict.what == joining::departure::verdict::free;
  // Without the mark, a learner could get a vote just before its record changes.
  if (is_free && (!stays || record.leaving != 0)) co_return true;

  // This precedes the mark, because the autopilot of an older release takes a marked node's vote at once.
  if (verdict.what == joining::departure::verdict::wait && record.leaving == 0) {
    const bool is_covered = co_await await_replicas(record.id, all, absence::permanent);
    if (!is_covered) co_return false;
  }

  if (!is_free && (time_left().count() <= 0 || verdict.what == joining::departure::verdict::refused)) {
    // The node remains a member, so it must be able to vote again.
    if (record.leaving != 0) {
      record.leaving = 0;
      session_.reset_attempts();
      const bool cleared = co_await session_.save(record, node.revision);
      if (!cleared) co_return false;
    }
    spdlog::warn("registrar: node_stays id={} name={} why=\"{}\"", record.id, record.name, verdict.why);
    reject(handover_failure(record.name, verdict, stays));
  }

  // A leader that runs an older release ignores the mark, so this process takes over after half of the timeout.
  const auto* own = all.node(context_.config.node_id);
  const bool can_lead = own && own->value.id != record.id && own->value.has(component::store);
  if (!is_free && can_lead && !requested_leadership_ && time_left() <= context_.config.vote_patience / 2) {
    requested_leadership_ = true;
    start_task(request_leadership(context_));
  }

  // The mark tells the autopilot of every shard's leader to do without the node's vote.
  if (record.leaving == 0 || context_.now() >= record.leaving + renew_after_seconds) {
    record.leaving = context_.now();
    const bool marked = co_await session_.save(record, node.revision);
    if (!marked) co_return false;
    spdlog::info("registrar: node_leaves id={} name={}", record.id, record.name);
  }
  co_await wait_for_next_poll();
  co_return false;
}

task<bool> store_handover::await_former_member(const policies::cluster::node_record& node) {
  const auto votes = co_await read_votes(context_);
  const bool remains = std::ranges::any_of(votes, [id = node.id](const joining::shard_votes& s) {
    return s.learners.contains(id) || (s.shard == 0 && (s.leader == 0 || s.changing));
  });
  if (!remains) co_return true;
  if (time_left().count() <= 0)
    reject(api::service_unavailable(fmt::format("the store was not added to {}, because its members are still "
                                                "changing; check 'troupe store members' and try again",
                                                node.name)));
  co_await wait_for_next_poll();
  co_return false;
}

task<bool> store_handover::await_replicas(std::uint64_t node, const registry& all, absence kind) {
  if (!context_.shard_manager) co_return true;
  const auto deadline = replicas_deadline_.value_or(context_.steady_now() + replica_wait_per_request);
  replicas_deadline_ = deadline;
  const auto surveyed = co_await survey_replicas(context_, all);
  std::string blocker;
  for (const auto& shard : surveyed) {
    blocker = kind == absence::restart ? joining::voter_restart_blocker(shard, node)
                                       : joining::vote_release_blocker(shard, node, all.wanted_voters.value);
    if (!blocker.empty()) break;
  }
  if (blocker.empty()) co_return true;
  if (context_.steady_now() >= deadline)
    reject(with_code(api::service_unavailable(std::string(joining::store_wait_prefix) + blocker),
                     policies::peer_error::waiting_for_store));
  co_await wait_for_next_poll();
  co_return false;
}

caf::timespan store_handover::time_left() {
  if (!deadline_) deadline_ = context_.steady_now() + context_.config.vote_patience;
  return deadline_.value() - context_.steady_now();
}

task<> store_handover::wait_for_next_poll() {
  co_await wait_for(context_.core, context_.config.vote_interval);
  session_.reset_attempts();
}

} // namespace troupe::actors::join
