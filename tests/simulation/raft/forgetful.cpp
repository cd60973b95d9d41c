#include "tests/simulation/raft/forgetful.hpp"
#include "storage/raft/encoding.hpp"
#include "tests/storage/raft/describe.hpp"
#include <cstdio>
#include <fmt/format.h>

namespace troupe::tests::simulation::forgetful {

world::world(const settings& how) : how_(how), rng_(how.seed * 0x9e3779b97f4a7c15 + 7) {
  const auto size = how.gentle ? 3 : rng_.between(2, 5);
  for (std::uint64_t node = 1; node <= size; ++node) processes_.push_back(process{.node = node});
}

report world::run() {
  for (auto& p : processes_) start(p);
  client();
  schedule(30 * tick_length, [this] { disturb(); });
  run_until(how_.fault_ticks * tick_length);
  faults_ = false;
  cut_.clear();
  loss_percent_ = 0;
  for (auto& p : processes_)
    if (!p.up) start(p);
  const auto healed = now_;
  while (report_.violation.empty() && !whole()) {
    if (now_ > healed + 1200 * tick_length) violated("no whole group after the last fault");
    run_until(now_ + 5 * tick_length);
  }
  const auto before = report_.acknowledged;
  for (int i = 0; i < 20 && report_.acknowledged == before; ++i) client(), run_until(now_ + 5 * tick_length);
  if (report_.acknowledged == before) violated("nothing can be written after the last fault");
  report_.losses = static_cast<std::uint64_t>(record_.losses);
  if (losses_before_ && record_.losses > *losses_before_)
    violated("everything was lost, though one process ended at a time");
  return report_;
}

void world::schedule(moment delay, std::function<void()> action) {
  events_.push({now_ + delay, ++order_, std::move(action)});
}

void world::schedule(moment delay, const process& p, std::function<void()> action) {
  schedule(delay, [this, node = p.node, run = p.run, action = std::move(action)] {
    if (at(node).up && at(node).run == run) action();
  });
}

void world::run_until(moment end) {
  while (report_.violation.empty() && !events_.empty() && events_.top().at <= end) {
    now_ = events_.top().at;
    auto action = events_.top().action;
    events_.pop();
    action();
  }
  now_ = end;
}

void world::start(process& p) {
  const auto kept = how_.broken == sabotage::keeps_its_name ? p.member : 0;
  p = process{.node = p.node, .run = p.run + 1, .up = true, .member = kept};
  note(fmt::format("{} starts", p.node));
  schedule(rng_.below(tick_length) + 1, p, [this, &p] { tick(p); });
  schedule(rng_.below(8 * tick_length) + 1, p, [this, &p] { look_after(p); });
  schedule(rng_.below(4 * tick_length) + 1, p, [this, &p] { pilot(p); });
  schedule(rng_.between(1, 60), p, [this, &p] { learn(p, record_, version_); });
}

void world::end(process& p) {
  ++report_.crashes;
  p.up = false;
  p.raft.reset();
  note(fmt::format("{} ends", p.node));
}

void world::tick(process& p) {
  if (p.raft) p.raft->tick(), pump(p);
  schedule(tick_length - 1 + rng_.below(3), p, [this, &p] { tick(p); });
}

void world::pump(process& p) {
  while (p.raft && p.raft->has_batch() && report_.violation.empty()) carry_out(p, p.raft->take());
  if (!p.raft || p.group == 0) return;
  auto& promises = groups_[p.group].promises;
  promises.observe(*p.raft);
  if (!promises.violation().empty()) violated(promises.violation());
}

/// Nothing waits for a disk.
void world::carry_out(process& p, batch b) {
  if (p.group != 0) {
    groups_[p.group].promises.observe(*p.raft);
    groups_[p.group].promises.observe(p.raft->id(), b);
  }
  p.memory.write(b);
  if (b.snapshot) p.applied = b.snapshot->index;
  for (auto* list : {&b.messages, &b.after_persist})
    for (auto& m : *list) post(m);
  for (auto& e : b.committed) apply(p, e);
  if (b.number) p.raft->persisted(b.number);
  if (!b.committed.empty()) p.raft->applied(p.applied);
}

void world::apply(process& p, const entry& e) {
  auto& g = groups_[p.group];
  if (e.index != p.applied + 1) return violated(fmt::format("{} applies out of order", p.node));
  p.applied = e.index;
  const auto revision = g.revisions[e.index - 1] + (e.kind == entry_kind::command ? 1 : 0);
  g.revisions[e.index] = revision;
  if (e.kind == entry_kind::configuration && e.index > g.in_force_since) {
    g.in_force = *decode_configuration(e.view());
    g.in_force_since = e.index;
  }
  auto mine = proposed_.find({p.member, e.term.value, e.index.value});
  if (mine == proposed_.end()) return;
  ++report_.acknowledged;
  const auto [told, first] = handed_out_.try_emplace(revision, e.view());
  if (!first) violated(fmt::format("revision {} is \"{}\" and \"{}\"", revision, told->second, e.view()));
  // A group of one promises nothing: while it is cut off it does not know that it was given up.
  const bool over = p.group != newest_group() && mine->second > groups_[newest_group()].begun_at;
  if (over && g.in_force.voters.size() > 1)
    violated(fmt::format("{} has taken a write in a group that was given up before", p.node));
  proposed_.erase(mine);
}

void world::post(envelope e) {
  const auto from = cluster::node_of(e.from.value), to = cluster::node_of(e.to.value);
  if (auto* m = std::get_if<install_snapshot>(&e.body)) // What is sent is the state of now.
    if (auto now = at(from).raft->describe(at(from).applied)) m->snapshot = *now;
  const bool lost = !connected(from, to) || rng_.percent(loss_percent_);
  if (!lost) return schedule(rng_.between(1, 12), [this, e] { deliver(e); });
  if (!std::holds_alternative<install_snapshot>(e.body)) return;
  schedule(30, at(from), [this, e, from] {
    if (auto& p = at(from); p.raft && p.raft->id() == e.from)
      p.raft->snapshot_sent(e.to, snapshot_outcome::failed), pump(p);
  });
}

void world::deliver(const envelope& e) {
  auto &from = at(cluster::node_of(e.from.value)), &to = at(cluster::node_of(e.to.value));
  const bool arrives = to.up && to.raft && to.raft->id() == e.to && connected(from.node, to.node);
  const bool snapshot = std::holds_alternative<install_snapshot>(e.body);
  if (snapshot && from.raft && from.raft->id() == e.from) {
    if (arrives && to.group == 0) {
      to.group = from.group;
      groups_[to.group].promises.restarted(e.to, {}); // Of one that kept its name, more is known than it knows itself.
    }
    from.raft->snapshot_sent(e.to, arrives ? snapshot_outcome::sent : snapshot_outcome::failed);
    pump(from);
  } else if (snapshot) {
    return; // It comes in pieces, of which the last is missing.
  }
  if (!arrives) return;
  if (how_.trace) note(describe(e));
  if (auto ok = to.raft->step(e.from, e.body); !ok)
    return violated(fmt::format("{} refuses ({}) {}", to.node, static_cast<int>(ok.error()), describe(e)));
  pump(to);
}

void world::violated(std::string what) {
  if (report_.violation.empty()) report_.violation = fmt::format("at {}: {}", now_, what);
  note("VIOLATION " + report_.violation);
}

void world::note(const std::string& what) {
  if (how_.trace) fmt::print("{:>6} {}\n", now_, what);
}

} // namespace troupe::tests::simulation::forgetful
