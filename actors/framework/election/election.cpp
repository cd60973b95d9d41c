#include "actors/framework/election/election.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/election/term_gate.hpp"
#include "policies/framework/health/problems/election_stuck.hpp"
#include "policies/framework/invariant.hpp"
#include <caf/actor_cast.hpp>
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

// When the link to the holder closes, another node takes over within a second, unless it sees that the holder is still
// renewing the Lease. A single renewal does not prove this, because the holder may have sent it just before it failed.
// The other node must therefore see at least two. A holder without a link, such as one that failed before the candidate
// started, loses the Lease after 8 s without a renewal. A holder outside Troupe keeps it for its full duration.
//
// A fitter candidate takes the Lease without a release, so the components keep running if no host takes over. An
// unavailable holder keeps its Lease while it renews it, because two hosts can each see the other as unavailable.

namespace troupe::actors::election {

namespace {

using policies::election::election_step;

} // namespace

election_state::~election_state() {
  // The children must not outlive an election that has crashed.
  notify(group, stop_atom::value);
  notify(gate, stop_atom::value);
}

void election_state::report_stuck(const std::string& cause) const {
  problems.raise(health::election_stuck, "leases.coordination.k8s.io/kube-system/" + config.rules.lease, cause);
}

/// Every update shows the Lease as of the update's revision, even if it has no change to it. That matters after a
/// restore, which raises the store's revision but returns the Lease to a version before the elector's last write.
void election_state::changed(const informer::update& u) {
  const auto now = self->clock().now();
  if (u.replace) cached_lease = nullptr;
  bool has_news = false;
  for (const auto& change : u.changes) {
    const auto& object = change.after ? change.after : change.before;
    if (object->name() != config.rules.lease || object->ns() != "kube-system") continue;
    cached_lease = change.after;
    if (cached_lease && elector->observed(cached_lease, cached_lease->revision(), now)) has_news = true;
  }
  if (elector->observed(cached_lease, u.revision, now)) has_news = true;
  if (!has_news) return; // Most changes are those of the nodes' Leases.
  if (elector->holder() != config.rules.identity) problems.clear_all(health::election_stuck);
  turn();
}

void election_state::members_changed(const std::vector<policies::cluster::node_record>& nodes) {
  auto before = std::exchange(peers, {});
  servers.clear();
  for (auto& n : nodes) {
    if (n.has(config.component) && n.id != config.node_id) peers[n.id] = n.name;
    if (n.control_plane) servers.insert(n.id);
  }
  for (auto& [id, identity] : peers) {
    if (before.erase(id) == 0 && present.contains(id)) elector->process_back(identity);
    if (watched.insert(id).second) watch_node(id);
  }
  // A former candidate releases the Lease itself, unless it fails just then.
  for (auto& [id, identity] : before) elector->process_gone(identity, self->clock().now());
  turn();
}

void election_state::watch_node(std::uint64_t id) {
  dependencies(self, directory).watch(roles::presence(id), [this, id](const caf::actor& presence) {
    const bool was_present = present.erase(id) > 0;
    if (presence) present.insert(id);
    const auto known = peers.find(id);
    if (known == peers.end()) return;
    if (presence) elector->process_back(known->second);
    else if (was_present) elector->process_gone(known->second, self->clock().now());
    turn();
  });
}

/// Starts or ends the children as the elector says. They never run twice: a new group waits for the end of the old.
void election_state::follow_elector() {
  bool wanted = elector->leading() && !stopping;
  invariant(!wanted || elector->holder() == config.rules.identity, "a leader is the holder of its Lease");
  invariant(!wanted || !group || group_ends || group_term == elector->term(), "elected actors stop with their term");
  if (wanted && !group) {
    spdlog::info("election: leading lease={}", config.rules.lease);
    group_ends = false;
    group_term = elector->term();
    gate = spawn_term_gate(*self, directory, group_term, config.who);
    self->monitor(gate);
    auto children = config.children(caf::actor_cast<directory::directory_actor>(gate));
    group = self->spawn<caf::monitored>(supervisor::supervisor,
                                        supervisor::supervisor_config{config.rules.lease, std::move(children)});
  } else if (!wanted && group && !group_ends) {
    spdlog::info("election: {} lease={} holder=\"{}\"", stopping ? "stopping" : "lost", config.rules.lease,
                 elector->holder());
    group_ends = true;
    self->send(group, stop_atom::value);
  }
}

void election_state::group_down(const caf::down_msg& msg) {
  if (gate && gate.address() == msg.source) {
    elector->step_down();
    return turn();
  }
  if (!group || group.address() != msg.source) return;
  group = nullptr;
  notify(std::exchange(gate, nullptr), stop_atom::value);
  if (!group_ends) return self->quit(msg.reason); // It gave up; the supervisor of this actor decides.
  if (stopping) resign();
  turn();
}

void election_state::resign() {
  elector->resign();
  // A Lease that is not released in time expires by itself.
  self->after("release_timeout", config.release_timeout, [this] { self->quit(); });
}

void election_state::stop() {
  if (stopping) return;
  stopping = true;
  if (!group) resign();
  turn();
}

void election_state::rank_candidates() {
  std::map<std::string, host_rank> others;
  for (const auto& [id, identity] : peers) {
    // Workers have no links to each other, but the control plane reports those that are unfit.
    const auto rank = env->fitness()->rank_of(id);
    if (present.contains(id) || rank != host_rank::fit)
      others[identity] = rank;
    else if (servers.contains(id) || servers.contains(config.node_id))
      others[identity] = host_rank::unavailable; // It may have failed before this process started.
  }
  elector->set_ranks(env->fitness()->rank_of(config.node_id), std::move(others));
}

void election_state::turn() {
  if (stopping && !group && elector->resigned()) return self->quit();
  // This is computed before `now`, so that a renewal is never due just before the tick.
  const auto until_tick = tick_delay(self->clock(), config.rules.renew_period);
  auto now = self->clock().now();
  if (!api) {
    // Without an API server nothing can be written, but a holder must still stop in time.
    elector->expire(now);
    follow_elector();
    if (elector->leading()) arm(now + config.rules.retry_max);
    return;
  }
  if (!elector->informed()) report_stuck("the informer has not delivered the Lease");
  rank_candidates();
  auto step = elector->next(now, env->now());
  if (step.what == election_step::kind::wait) {
    arm(step.next);
  } else {
    elector->set_renew_period(until_tick);
    start_task(write(std::move(step)));
  }
  follow_elector();
}

void election_state::arm(policies::election::instant at) {
  auto delay = std::max<caf::timespan>(at - self->clock().now(), std::chrono::milliseconds(1));
  timer.restart(delay);
}

task<> election_state::write(election_step step) {
  const auto leases = apiserver::client(self->core(), api, config.call_timeout, config.who).leases();
  arm(step.next);
  const bool is_new = step.what == election_step::kind::create;
  const auto pending = is_new ? leases.create(std::move(step.document)) : leases.update(std::move(step.document));
  const auto response = co_await pending.or_error();
  if (const auto written = apiserver::check_response(response); written) {
    problems.clear_all(health::election_stuck);
    elector->written((*response)->object, self->clock().now());
  } else {
    const auto& failure = written.error().message();
    if (response)
      spdlog::debug("election: refused lease={} code={} message=\"{}\"", config.rules.lease, (*response)->code,
                    failure);
    else
      spdlog::debug("election: no_answer lease={} error=\"{}\"", config.rules.lease, failure);
    report_stuck("cannot write the Lease: " + failure);
    elector->failed(self->clock().now());
  }
  turn();
}

namespace {

api::json::object describe(const election_state& s) {
  return {{"lease", s.config.rules.lease},
          {"identity", s.config.rules.identity},
          {"holder", s.elector ? s.elector->holder() : std::string()},
          {"leading", s.elector && s.elector->leading()},
          {"running", s.group && !s.group_ends},
          {"apiServer", bool(s.api)},
          {"others", listed(s.peers, [&](auto& peer) {
             return api::json::object{{"name", peer.second}, {"there", s.present.contains(peer.first)}};
           })}};
}

} // namespace

caf::behavior election(election_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                       election_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = directory;
  s.config = std::move(config);
  s.problems = health::reporter(*self);
  s.elector.emplace(s.config.rules);
  s.fitness_subscription = s.env->fitness()->subscribe(self->core().subscriber());
  self->set_down_handler([=](caf::down_msg& msg) { self->state.group_down(msg); });
  self->set_exit_handler([=](caf::exit_msg& msg) {
    if (msg.reason == caf::exit_reason::kill) return self->quit(msg.reason);
    self->state.stop();
  });
  const dependencies needs(self, directory);
  const auto turn = [self](const auto&) { self->state.turn(); };
  needs.bind(roles::api_server, self->state.api, [self] { self->state.turn(); });
  needs.follow("leases.coordination.k8s.io", {}, turn);
  needs.subscribe(roles::membership, turn);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](fitness_changed_atom) { self->state.turn(); },
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
      [=](nodes_atom, const shared<std::vector<policies::cluster::node_record>>& nodes) {
        self->state.members_changed(*nodes);
      },
  };
}

} // namespace troupe::actors::election
