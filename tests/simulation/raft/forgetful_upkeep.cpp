#include "tests/simulation/raft/forgetful.hpp"
#include <algorithm>
#include <fmt/format.h>

// What `actors/store/shards` and the autopilot do, with the same decisions.
namespace troupe::tests::simulation::forgetful {

void world::change_record(process& p, record_change change, std::function<void(bool)> then) {
  auto answer = [=, this, &p](bool done) {
    schedule(rng_.between(1, 20), p, [=, this, &p] {
      const bool heard = reaches_record(p); // The answer says what the record is now.
      if (heard) learn(p, record_, version_);
      then(done && heard);
    });
  };
  schedule(rng_.between(1, 20), p, [=, this, &p] {
    if (!reaches_record(p)) return answer(false);
    auto next = change(record_);
    if (!next) return answer(false);
    if (*next != record_) {
      const bool lost = next->losses > record_.losses;
      if (lost) check_loss();
      record_ = std::move(*next);
      ++version_;
      if (cluster::founds(record_, cluster::member_of(record_, p.node).value_or(0)))
        groups_[newest_group()].begun_at = now_;
      spread_record();
    }
    // The answer may get lost: nobody knows then.
    if (!rng_.percent(faults_ ? 5 : 0)) answer(true);
    else answer(false);
  });
}

/// A group may be given up only if most of those who could decide something have forgotten it.
void world::check_loss() {
  auto& g = groups_[newest_group()];
  auto most_remember = [&](const std::vector<server_id>& voters) {
    std::size_t remember = 0;
    for (auto id : voters) {
      auto& p = at(cluster::node_of(id.value));
      remember += p.up && p.raft && p.raft->id() == id;
    }
    return 2 * remember > voters.size();
  };
  auto& c = g.in_force;
  if (c.voters.size() > 1 && most_remember(c.voters) && (!c.joint() || most_remember(c.outgoing)))
    violated("a group is given up of which most remember");
}

void world::spread_record() {
  for (auto& p : processes_)
    if (p.up)
      schedule(rng_.between(1, 200), p, [this, &p] {
        if (reaches_record(p)) learn(p, record_, version_);
      });
}

void world::learn(process& p, const cluster::volatile_group& record, std::uint64_t version) {
  if (!reaches_record(p) || version < p.known_at) return;
  p.known = record;
  p.known_at = version;
  mind_life(p);
}

void world::mind_life(process& p) {
  if (p.changing) return;
  if (how_.broken == sabotage::keeps_its_name && p.member != 0 && !p.raft) return open(p);
  if (p.member != 0 && cluster::member_of(p.known, p.node) == p.member) return;
  p.raft.reset();
  begin_life(p);
}

void world::begin_life(process& p) {
  p.changing = true;
  p.member = 0;
  p.group = 0;
  change_record(
    p, [node = p.node](const cluster::volatile_group& g) { return std::optional(cluster::with_life(g, node, {})); },
    [this, &p](bool done) {
      auto member = done ? cluster::member_of(p.known, p.node) : std::nullopt;
      p.changing = false;
      if (!member) return schedule(40, p, [this, &p] { mind_life(p); });
      p.member = *member;
      open(p);
    });
}

void world::open(process& p) {
  fsm_config c;
  c.id = {p.member};
  c.election_ticks = 8;
  c.retry_ticks = 3;
  c.lease_margin_ticks = 2;
  c.max_message_bytes = 200;
  snapshot_meta begin;
  p.applied = {};
  p.group = 0;
  const bool founds = cluster::founds(p.known, p.member);
  if (founds) {
    p.group = static_cast<std::uint64_t>(p.known.losses) + 1;
    begin = {{1}, {1}, {{{p.member}}, {}, {}, {}, false}};
    auto& g = groups_[p.group];
    g.revisions[begin.index] = how_.broken == sabotage::repeats_itself ? 1 : p.known.begun_at;
    g.in_force = begin.members;
    p.applied = begin.index;
    auto ahead = handed_out_.lower_bound(p.known.begun_at);
    if (ahead != handed_out_.end() && ahead->first <= p.known.reserved)
      violated("a new group begins below what was handed out");
  }
  p.memory = memory_storage(begin);
  if (founds) p.memory.write({.hard = hard_state{{1}, {}, begin.index}});
  note(fmt::format("{} is member {:x} {}", p.node, p.member, founds ? "of a new group" : ""));
  auto started = fsm::start(c, p.memory, {p.memory.hard(), p.applied},
                            [this](std::uint64_t bound) { return rng_.below(bound); });
  if (!started) return violated(fmt::format("{} does not start: {}", p.node, static_cast<int>(started.error())));
  p.raft = std::move(*started);
  if (founds) (void)p.raft->campaign();
  pump(p);
}

/// `local_members::watch_over`.
void world::look_after(process& p) {
  schedule(8 * tick_length, p, [this, &p] { look_after(p); });
  learn(p, record_, version_); // Whoever has not reached shard 0 asks again.
  if (p.changing || !p.raft) return;
  auto leader = p.raft->leader();
  // Links tell of processes that have ended or fallen silent.
  const bool there = leader && at(cluster::node_of(leader->value)).member == leader->value &&
                     at(cluster::node_of(leader->value)).up && connected(p.node, cluster::node_of(leader->value));
  p.silent = there ? 0 : p.silent + 1;
  const bool waits = p.silent >= 6;
  if (waits && cluster::gives_up(p.known, p.member, {})) {
    ++report_.given_up;
    note(fmt::format("{} gives up", p.node));
    p.raft.reset();
    return begin_life(p);
  }
  change_record(
    p, [=, member = p.member](const cluster::volatile_group& g) {
      return std::optional(cluster::with_waiting(g, member, waits));
    },
    [](bool) {});
}

/// `autopilot_state`.
void world::pilot(process& p) {
  schedule(4 * tick_length, p, [this, &p] { pilot(p); });
  if (!p.raft || p.raft->role() != role_kind::leader) return;
  auto& log = p.raft->entries_log();
  auto commit = p.raft->commit_index();
  if (p.raft->members().joint() || log.members_index() > commit || log.term(commit) != p.raft->term()) return;
  cluster::group_view view{p.member, std::max<std::uint64_t>(log.last_index().value, 5) - 5, {}, {}};
  for (auto& m : p.raft->progress_of_members())
    view.members.push_back({m.id.value, !m.learner, m.match.value, m.alive, 0});
  for (auto& each : processes_)
    if (auto member = cluster::member_of(p.known, each.node)) view.control_plane.push_back(*member);
  auto wanted = cluster::next_change(view);
  std::vector<std::uint64_t> voters;
  for (auto id : p.raft->members().voters) voters.push_back(id.value);
  cluster::ballot told;
  told.leader = p.member;
  told.term = p.raft->term().value;
  told.voters.push_back(voters);
  if (auto next = cluster::voters_after(voters, wanted); next != voters) told.voters.push_back(std::move(next));
  auto change_voters = [=, this, &p, term = p.raft->term()] {
    if (wanted.empty() || !p.raft || p.raft->term() != term) return;
    if (wanted.front().what == cluster::member_step_kind::hand_over) return (void)p.raft->transfer_leadership({});
    std::vector<membership_change> steps;
    for (auto& s : wanted) steps.push_back({static_cast<change_kind>(s.what), {s.id}});
    if (p.raft->change_members(steps)) ++report_.changes;
    pump(p);
  };
  if (how_.broken == sabotage::tells_nobody) return change_voters();
  change_record(
    p, [=](const cluster::volatile_group& g) { return cluster::with_voters(g, told); },
    [=](bool done) {
      if (done) change_voters();
    });
}

} // namespace troupe::tests::simulation::forgetful
