#include "actors/cluster/join/registrar.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/cluster/join/admission.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

// Taking nodes out. What a control-plane node does for the store others take over before it is cut off.
namespace troupe::actors::join {

namespace {

namespace json = api::json;
namespace joining = policies::joining;
using policies::cluster::component;
using policies::cluster::node_of;

/// An older one may have been given up.
constexpr std::int64_t renew_after_seconds = 30;

joining::shard_votes votes_of(std::uint32_t shard, const store::store_status& s) {
  joining::shard_votes out{shard, node_of(s.leader), s.changing, {}};
  for (auto& m : s.members)
    (m.voter ? out.voters : out.learners).insert(node_of(m.id));
  return out;
}

} // namespace

void registrar_state::remove_node(const job_ptr& j, const std::string& node) {
  start(j, [this, node](const job_ptr& same, const registry& all) {
    auto* found = all.member(node);
    auto before = std::find_if(all.nodes.rbegin(), all.nodes.rend(), [&](auto& n) { return n.value.name == node; });
    // Whose record is marked already was not brought to its end the last time.
    if (!found && before != all.nodes.rend()) return finish_removal(same, before->value);
    auto may = joining::may_remove(node, all.records());
    if (!may) return same->done(refusal(may.error()));
    if (!may->has(component::store)) return mark_removed(same, *found);
    hand_over_store(same, *found, all, false, [this, same, entry = *found] { mark_removed(same, entry); });
  });
}

void registrar_state::release_store(const job_ptr& j, const node_entry& node, decision then) {
  start(j, [this, id = node.value.id, then = std::move(then)](const job_ptr& same, const registry& all) {
    const auto* found = all.node(id);
    if (!found || !found->value.has(component::store)) return then(same, all);
    hand_over_store(same, *found, all, true, [then, same, all] { then(same, all); });
  });
}

/// Calls `then` if the store can do without the node. Otherwise, it runs the job again after a while, or fails it.
void registrar_state::hand_over_store(const job_ptr& j, const node_entry& node, const registry& all, bool stays,
                                      std::function<void()> then) {
  using enum joining::departure::verdict;
  look_at_votes([=, this, records = all.records(), then = std::move(then)](std::vector<joining::shard_votes> votes) {
    const auto verdict = joining::judge_departure(node.value.id, {records, reachable_nodes(), std::move(votes), stays});
    // Without the mark, a learner could get a vote just before its record changes.
    if (verdict.what == free) return stays && node.value.leaving == 0 ? await_vote(j, node) : then();
    const auto until = j->until.value_or(self->clock().now() + config.vote_patience);
    j->until = until;
    if (self->clock().now() >= until || verdict.what == refused) return keep_node(j, node, verdict, stays);
    const auto own = std::ranges::find(records, config.node_id, &policies::cluster::node_record::id);
    if (node.value.id != config.node_id && own != records.end() && own->has(component::store)) take_lead(j);
    await_vote(j, node);
  });
}

/// A node that gets the store back starts empty. A leader that still has it as a member would expect its old log.
void registrar_state::await_former_member(const job_ptr& j, const policies::cluster::node_record& node,
                                          std::function<void()> then) {
  look_at_votes([=, this, then = std::move(then)](const std::vector<joining::shard_votes>& votes) {
    const bool remains = std::ranges::any_of(votes, [&](const joining::shard_votes& s) {
      return s.learners.contains(node.id) || (s.shard == 0 && (s.leader == 0 || s.changing));
    });
    if (!remains) return then();
    const auto until = j->until.value_or(self->clock().now() + config.vote_patience);
    j->until = until;
    if (self->clock().now() >= until)
      return j->done(refusal(api::service_unavailable(
          fmt::format("the store was not added to {}, because its members are still changing; check 'troupe store "
                      "members' and try again",
                      node.name))));
    later(config.vote_interval, [=, this] {
      j->attempts = 0;
      load(j);
    });
  });
}

/// As the members that serve this host know them.
void registrar_state::look_at_votes(const std::function<void(std::vector<joining::shard_votes>)>& then) {
  auto unknown = [then](caf::error&) { then({{}}); };
  if (!shards) {
    self->request(store, config.timeout, status_atom::value)
        .then([then](const store::store_status& s) { then({votes_of(0, s)}); }, unknown);
    return;
  }
  self->request(shards, config.timeout, status_atom::value)
      .then(
          [then](const shared<shards::shards_status>& found) {
            std::vector<joining::shard_votes> out;
            for (auto& s : found->map.shards) {
              auto at =
                  std::find_if(found->members.begin(), found->members.end(), [&](auto& m) { return m.first == s.id; });
              out.push_back(at == found->members.end() ? joining::shard_votes{s.id, 0, false, {}}
                                                       : votes_of(s.id, at->second));
              out.back().hosts = s.hosts;
            }
            then(std::move(out));
          },
          unknown);
}

/// A leader whose program is older does not know the mark: after a while this process does its work.
void registrar_state::take_lead(const job_ptr& j) {
  if (j->led || self->clock().now() + config.vote_patience / 2 < j->until.value()) return;
  j->led = true;
  self->request(store, config.timeout, call_atom::value,
                share(store::command_request(store::leadership_transfer{config.node_id})))
      .then([](const shared<store::command_response>&) {},
            [](caf::error& e) { spdlog::info("registrar: leader_stays why=\"{}\"", text_of(e)); });
}

/// The mark tells the autopilot of every shard's leader to do without the node's vote.
void registrar_state::await_vote(const job_ptr& j, const node_entry& node) {
  auto again = [=, this] {
    later(config.vote_interval, [=, this] {
      j->attempts = 0;
      load(j);
    });
  };
  auto record = node.value;
  if (record.leaving != 0 && now() < record.leaving + renew_after_seconds) return again();
  record.leaving = now();
  store::mvcc::txn_request txn;
  replace(txn, policies::cluster::node_record_key(record.id), node.revision, policies::cluster::encode(record));
  commit(j, std::move(txn), [=] {
    spdlog::info("registrar: node_leaves id={} name={}", record.id, record.name);
    again();
  });
}

/// Whoever takes a node out may end in the middle: then the mark must not stay for ever.
void registrar_state::mind_mark(const policies::cluster::node_record& node) {
  if (std::exchange(marks[node.id], node.leaving) == node.leaving || node.leaving == 0 || node.removed) return;
  later(3 * config.vote_patience, [=, this, id = node.id, mark = node.leaving] {
    auto j = std::make_shared<job>();
    j->done = [this, node](const answer& failure) {
      spdlog::warn("registrar: leaving_mark_not_cleared name={} response={}", node.name, failure.body);
      if (marks[node.id] != node.leaving) return;
      marks.erase(node.id);
      mind_mark(node);
    };
    start(j, [=, this](const job_ptr& same, const registry& all) {
      auto* found = all.node(id);
      if (!found || found->value.removed || found->value.leaving != mark) return;
      auto record = found->value;
      record.leaving = 0;
      store::mvcc::txn_request txn;
      replace(txn, policies::cluster::node_record_key(id), found->revision, policies::cluster::encode(record));
      commit(same, std::move(txn), [] {});
    });
  });
}

/// It stays a member, and may vote again.
void registrar_state::keep_node(const job_ptr& j, const node_entry& node, const joining::departure& verdict,
                                bool stays) {
  auto record = node.value;
  api::status why;
  why.code = 409;
  why.reason = "Conflict";
  why.message = verdict.why;
  if (verdict.what == joining::departure::verdict::wait && stays)
    why = api::service_unavailable(
        fmt::format("the store was not removed from {}, because the other nodes could not take over its role: {}. "
                    "'troupe store members' shows the missing members; try again when they are back",
                    record.name, verdict.why));
  else if (verdict.what == joining::departure::verdict::wait)
    why = api::service_unavailable(
        fmt::format("{0} was not removed, because the other nodes could not take over its role: {1}. 'troupe store "
                    "members' shows the missing members; when they are back, run 'troupe node remove {0}' again",
                    record.name, verdict.why));
  auto finish = [=] {
    spdlog::warn("registrar: node_stays id={} name={} why=\"{}\"", record.id, record.name, verdict.why);
    j->done(refusal(why));
  };
  if (std::exchange(record.leaving, 0) == 0) return finish();
  store::mvcc::txn_request txn;
  replace(txn, policies::cluster::node_record_key(record.id), node.revision, policies::cluster::encode(record));
  j->attempts = 0;
  commit(j, std::move(txn), finish);
}

void registrar_state::mark_removed(const job_ptr& j, const node_entry& node) {
  auto record = node.value;
  record.removed = true;
  record.leaving = 0;
  store::mvcc::txn_request txn;
  replace(txn, policies::cluster::node_record_key(record.id), node.revision, policies::cluster::encode(record));
  if (record.id == config.node_id) {
    // The others cut their links to this process as soon as they know, maybe before the answer is here.
    j->done = [done = j->done, name = record.name](const answer& a) {
      done(a.code != 503 ? a
                         : refusal(api::service_unavailable(
                               fmt::format("the other nodes stopped responding while {} was being removed: run 'troupe "
                                           "node list' on another control-plane node to see whether it was removed",
                                           name))));
    };
  }
  commit(j, std::move(txn), [=, this] {
    spdlog::info("registrar: node_removed id={} name={}", record.id, record.name);
    finish_removal(j, record);
  });
}

void registrar_state::finish_removal(const job_ptr& j, const policies::cluster::node_record& node) {
  // All links of this process are about to be cut: the others delete the objects.
  if (node.id == config.node_id)
    return j->done({200, json::serialize(json::object{{"name", node.name}, {"removed", true}})});
  removals.emplace(node.name, j->done);
  self->delayed_send(self, config.removal_delay, remove_atom::value, node.name);
}

} // namespace troupe::actors::join
