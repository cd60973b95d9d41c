#include "actors/store/repair/replica_manager.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/sync_board.hpp"
#include "actors/store/interface/transport.hpp"
#include "actors/store/member/store.hpp"
#include "actors/store/repair/group_client.hpp"
#include "actors/store/repair/replica_storage.hpp"
#include "policies/framework/health/problems/only_replica_damaged.hpp"
#include "policies/framework/health/problems/repair_failed.hpp"
#include "policies/framework/health/problems/repair_needs_quorum.hpp"
#include "policies/framework/health/problems/repair_needs_upgrade.hpp"
#include "policies/framework/health/problems/replica_damaged.hpp"
#include "policies/framework/health/problems/replica_damaged_again.hpp"
#include "policies/framework/health/problems/replica_repaired.hpp"
#include "policies/framework/health/problems/replica_unavailable.hpp"
#include "policies/framework/health/problems/scrub_failing.hpp"
#include "policies/framework/health/problems/state_lost.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// To repair a replica, the node stops its member, takes a number from a counter in shard 0, and adds the resulting ID
// to the shard as a learner. Only then does it move its files. Both steps are committed writes, so they prove that the
// others have a quorum, and no copy of the data directory can make an ID repeat. The autopilot keeps the highest ID of
// each node, and passes the vote on in one joint change.
//
// Other ways are worse:
// - Fetching only the damaged blocks needs replicas that are identical on disk. RocksDB's tables differ between
//   members.
// - Removing the old member first would reduce three voters to one during the copy.
// - Restarting the process would interrupt its API server and its other shards.
// - Stopping a running member without a quorum would close files that may be the only complete copy.

namespace troupe::actors::store {

namespace {

namespace cluster = policies::cluster;
using storage_action = storage_request::action;

constexpr caf::timespan check_interval = std::chrono::seconds(3);
constexpr caf::timespan repair_interval = std::chrono::milliseconds(500);
constexpr caf::timespan join_interval = std::chrono::milliseconds(100);
constexpr caf::timespan at_once{0};
constexpr caf::timespan storage_timeout = std::chrono::hours(1);

struct replica_manager_state {
  static inline const char* name = "replica_manager";
  using self_pointer = stateful<replica_manager_state, placement_listener_actor::base>*;
  explicit replica_manager_state(self_pointer owner) : self(owner) {}

  /// Runs one of the steps below. Each returns the delay until the next one.
  task<> advance();
  task<caf::timespan> open();
  task<caf::timespan> monitor();
  task<caf::timespan> examine_failure();
  task<caf::timespan> repair();
  task<caf::timespan> replace(std::uint64_t leader);

  task<bool> is_current_sole_voter();
  task<> check_files();
  bool skips_check();
  task<> check_standing(const store_status& own);
  void start_member();
  void stop_member();
  void member_stopped(const caf::down_msg& down);
  void report_damage(const health::problem_kind& kind, std::string_view obstacle = "") const;
  void set_nodes(const shared<node_list>& nodes);

  task<storage_response> run(storage_action action);
  [[nodiscard]] std::uint64_t node() const { return settings.store.self; }
  [[nodiscard]] std::string subject() const { return roles::store_shard(settings.store.shard).name(); }
  [[nodiscard]] auto now() const { return self->clock().now(); }
  [[nodiscard]] bool is_former_host() const;

  self_pointer self;
  environment_ptr env;
  directory::directory_actor directory;
  replica_settings settings;
  storage_worker_actor worker;
  std::unique_ptr<group_client> group;

  std::shared_ptr<shard_files> files;
  caf::actor running; ///< The supervisor of the member and its autopilot
  /// The replica has all that was committed before its repair. Until then it serves no clients.
  std::shared_ptr<std::atomic<bool>> complete = std::make_shared<std::atomic<bool>>(false);
  caf::error failure; ///< With which the member has stopped

  std::string damage;        ///< Empty while the files are usable
  std::string former_damage; ///< Of the repair that is catching up
  bool may_return = false;   ///< The files are absent, perhaps because their disk is not mounted yet.
  bool renumber = false;
  cluster::replica_identity admitted{};
  unsigned repairs = 0; ///< Since the last clean scrub
  caf::actor_clock::time_point next_repair{}, next_scrub{};
  std::uint64_t last_commit = 0;
  std::uint64_t checked_index = 0, idle_rounds = 0; ///< The end of the log, and the rounds since it last moved

  actor_timer timer{self->core(), "advance", [this] { start_task(advance()); }};
  bool busy = false, stopping_member = false, exiting = false;
};

task<storage_response> replica_manager_state::run(storage_action action) {
  const storage_request request{action, admitted, settings.host.peers.size() >= 2};
  co_return co_await self->request(worker, storage_timeout, run_atom::value, request);
}

bool replica_manager_state::is_former_host() const {
  const auto& placement = settings.placement;
  if (placement.hosts.empty() || placement.hosts.contains(node())) return false;
  return !settings.nodes || !cluster::hosts_of(placement, *settings.nodes).contains(node());
}

void replica_manager_state::set_nodes(const shared<node_list>& nodes) {
  settings.nodes = nodes;
  if (nodes && !nodes->empty()) settings.host.peers = cluster::hosts_of({}, *nodes);
  settings.host.peers.erase(node());
  for (const auto peer : settings.host.peers)
    group->add_node(peer);
}

task<> replica_manager_state::advance() {
  if (exiting || stopping_member || std::exchange(busy, true)) co_return;
  const bool was_running = bool(running);
  auto step = &replica_manager_state::open;
  if (!damage.empty())
    step = &replica_manager_state::repair;
  else if (failure)
    step = &replica_manager_state::examine_failure;
  else if (running)
    step = &replica_manager_state::monitor;
  const auto delay = co_await (this->*step)();
  busy = false;
  timer.cancel();
  if (delay == at_once || (was_running && !running))
    self->defer("advance", [this] { start_task(advance()); });
  else
    timer.start(delay);
}

task<caf::timespan> replica_manager_state::open() {
  storage_response opened;
  if (renumber) opened = co_await run(storage_action::reset_identity);
  renumber = opened.error.has_value();
  if (!opened.error) opened = co_await run(storage_action::open);
  if (!opened.error && !opened.files) {
    if (is_former_host()) {
      self->quit();
      co_return check_interval;
    }
    // The record of the replica may have been lost with it, so only the group knows whether this member is new.
    if (settings.store.join) {
      const auto report = co_await group->survey();
      if (report.leader == 0) co_return join_interval;
      if (cluster::expects_replica(report, node())) damage = fmt::format("the replica {} is missing", subject());
      if (!damage.empty()) co_return at_once;
    }
    opened = co_await run(storage_action::create);
  }
  const auto error = opened.error;
  health::reporter(*self).set(health::replica_unavailable, subject(),
                              error && !is_repairable(*error) ? error->text() : "");
  if (error) {
    if (!is_repairable(*error)) co_return repair_interval;
    damage = error->text();
    may_return = error->code == storage::engine::errc::missing || error->code == storage::engine::errc::io;
    co_return at_once;
  }
  files = std::move(opened.files);
  if (opened.sole_voter && settings.host.peers.size() >= 2) {
    const bool is_current = co_await is_current_sole_voter();
    if (!is_current) damage = "the replica is an old copy from the time when it was the only voter";
    if (!is_current) co_return at_once;
  }
  start_member();
  co_return join_interval;
}

/// A sole voter elects itself, so no leader could stop an old copy in time. Its peers may be down, so the wait is
/// short.
task<bool> replica_manager_state::is_current_sole_voter() {
  const auto deadline = now() + check_interval;
  while (now() < deadline) {
    const auto report = co_await group->survey();
    for (const auto& peer : report.peers)
      if (peer.commit_index > files->log->last_index().value) co_return false;
    if (!report.peers.empty()) break;
    co_await wait_for(self->core(), join_interval);
  }
  co_return true;
}

void replica_manager_state::start_member() {
  auto config = settings.store;
  if (files->identity.member != 0) config.self = files->identity.member;
  *complete = files->log->hard().commit.value >= files->identity.admitted;
  if (*complete) health::reporter(*self).clear(health::replica_damaged, subject());
  auto pilot = settings.pilot;
  pilot.shard = config.shard;
  pilot.member = config.self;
  pilot.fitness = env->fitness();
  const auto offer = [to = directory, config, alias = node(), serves = complete](const replica_actor& member) {
    if (alias != config.self) directory::offer(to, roles::store_member(config.shard, alias), member);
    if (config.shard == 0 && *serves) directory::offer(to, roles::store_shard(0), member);
  };
  const auto pilot_name = config.shard == 0 ? "autopilot" : fmt::format("autopilot/{}", config.shard);
  supervisor::supervisor_config children{subject(),
                                         {member_child(env, directory, files, config, offer),
                                          supervisor::child_of(pilot_name, autopilot, directory, pilot)}};
  running = self->spawn(supervisor::supervisor, std::move(children));
  self->monitor(running);
  self->attach_functor([child = weak_handle<>(running)] { child.notify(stop_atom::value); });
  last_commit = files->log->hard().commit.value;
  next_scrub = now() + check_interval;
}

void replica_manager_state::stop_member() {
  stopping_member = bool(running);
  if (running) self->send_exit(running, caf::exit_reason::user_shutdown);
}

void replica_manager_state::member_stopped(const caf::down_msg& down) {
  if (!running || down.source != running.address()) return;
  running = nullptr;
  if (exiting) return self->quit(caf::exit_reason::user_shutdown);
  if (!std::exchange(stopping_member, false)) failure = down.reason;
  start_task(advance());
}

/// An idle replica wakes its worker's thread less often. Each write is still followed by a check in the next round.
bool replica_manager_state::skips_check() {
  constexpr std::uint64_t rounds_until_idle = 10, rounds_per_idle_check = 3;
  if (!env->threads() || !*complete || now() >= next_scrub || !files->damage().empty()) return false;
  const auto index = files->log->last_index().value;
  idle_rounds = std::exchange(checked_index, index) == index ? idle_rounds + 1 : 0;
  return idle_rounds > rounds_until_idle && idle_rounds % rounds_per_idle_check != 0;
}

task<caf::timespan> replica_manager_state::monitor() {
  if (!skips_check()) co_await check_files();
  if (!damage.empty()) co_return at_once;
  if (*complete && settings.host.peers.empty()) co_return tick_delay(self->clock(), check_interval);
  const auto member = group->find(node());
  const auto own = co_await group->client_of(node()).status().or_error();
  if (!own) co_return repair_interval; // Its supervisor reports a member that keeps failing.
  if (!*complete && own->applied_index >= files->identity.admitted) {
    *complete = true;
    if (settings.store.shard == 0) directory::offer(directory, roles::store_shard(0), member);
    health::reporter(*self).clear(health::replica_damaged, subject());
    if (!former_damage.empty())
      health::reporter(*self).record(health::replica_repaired, subject(), std::exchange(former_damage, {}));
    next_scrub = now();
    co_return at_once;
  }
  // A member that the group has replaced receives no messages, so it must ask.
  if (std::exchange(last_commit, own->commit_index) == own->commit_index && !own->leading)
    co_await check_standing(*own);
  co_return *complete&& damage.empty() && own->leader != 0 ? check_interval : repair_interval;
}

task<> replica_manager_state::check_files() {
  const auto action = *complete && now() >= next_scrub ? storage_action::scrub : storage_action::check;
  const auto checked = co_await run(action);
  health::reporter(*self).set(health::scrub_failing, subject(), checked.error ? checked.error->text() : "");
  damage = files->damage();
  if (action != storage_action::scrub || checked.error || !damage.empty()) co_return;
  next_scrub = now() + cluster::scrub_pause(checked.progress.bytes, checked.progress.finished);
  if (!checked.progress.finished) co_return;
  repairs = 0;
  if (settings.store.syncs) settings.store.syncs->scrubbed(settings.store.shard, env->now());
}

task<> replica_manager_state::check_standing(const store_status& own) {
  const auto report = co_await group->survey();
  const auto standing = cluster::standing_in(report, {own.self, *complete});
  if (standing == cluster::member_standing::valid) co_return;
  renumber = standing == cluster::member_standing::renumbered;
  if (!renumber) damage = "the replica is an old copy: the shard has replaced its member";
  // After an interrupted repair, the quorum may still need this member.
  if (std::ranges::count(report.members, own.self, &cluster::group_member::id) == 0) stop_member();
}

/// A failed write is no reason to replace intact files. The parent opens them again.
task<caf::timespan> replica_manager_state::examine_failure() {
  if (files->damage().empty()) co_await run(storage_action::scrub_all);
  damage = files->damage();
  if (damage.empty()) self->quit(failure);
  co_return at_once;
}

void replica_manager_state::report_damage(const health::problem_kind& kind, std::string_view obstacle) const {
  const auto message = obstacle.empty() ? damage : fmt::format("{}; the repair is waiting: {}", damage, obstacle);
  health::reporter(*self).raise(kind, subject(), message);
}

task<caf::timespan> replica_manager_state::repair() {
  if (is_former_host() && !running) {
    spdlog::warn("store: former_replica_damaged shard={} damage=\"{}\"", settings.store.shard, damage);
    self->quit();
    co_return check_interval;
  }
  if (running && !files->damage().empty()) {
    co_await run(storage_action::check);
    damage = files->damage();
    if (damage.empty()) {
      health::reporter(*self).set(health::state_lost, subject(), "");
      health::reporter(*self).clear(health::replica_damaged, subject());
      co_return at_once;
    }
  }
  const auto report = co_await group->survey();
  const auto verdict = cluster::may_repair(report, node());
  health::reporter(*self).set(health::state_lost, subject(),
                              running && verdict == cluster::repair_verdict::no_quorum ? damage : "");
  if (verdict == cluster::repair_verdict::old_release) {
    report_damage(health::repair_needs_upgrade, "another member runs an older release");
  } else if (verdict == cluster::repair_verdict::no_quorum) {
    report_damage(running ? health::only_replica_damaged : health::repair_needs_quorum,
                  "the shard has no quorum without this node");
    if (!running && settings.host.peers.empty() && settings.host.stop) std::exchange(settings.host.stop, {})(damage);
  } else if (running) {
    report_damage(health::replica_damaged);
    // If the transfer fails, the others hold an election.
    const command_request transfer = leadership_transfer{};
    if (cluster::node_of(report.leader) == node()) co_await group->client_of(node()).execute(transfer).or_error();
    stop_member();
  } else if (now() >= next_repair) {
    co_return co_await replace(report.leader);
  } else if (admitted.member == 0) {
    report_damage(health::replica_damaged_again, "the previous repair did not last");
  }
  if (std::exchange(may_return, false)) damage.clear();
  co_return repair_interval;
}

task<caf::timespan> replica_manager_state::replace(std::uint64_t leader) {
  files.reset();
  auto done = co_await run(storage_action::close);
  if (!done.error) {
    try {
      admitted = co_await group->admit(leader);
    } catch (const request_error& error) {
      report_damage(health::repair_needs_quorum, error.what());
      if (std::exchange(may_return, false)) damage.clear();
      co_return repair_interval;
    }
    may_return = false;
    next_repair = now() + cluster::repair_backoff(++repairs);
    done = co_await run(storage_action::replace);
  }
  if (done.error) {
    report_damage(health::repair_failed, done.error->text());
    co_return repair_interval;
  }
  spdlog::warn("store: replica_replaced shard={} member={}", settings.store.shard, admitted.member);
  report_damage(health::replica_damaged);
  former_damage = std::exchange(damage, {});
  admitted = {};
  failure = caf::error();
  renumber = false;
  co_return at_once;
}

placement_listener_actor::behavior_type replica_manager(replica_manager_state::self_pointer self, environment_ptr env,
                                                        const directory::directory_actor& directory,
                                                        replica_settings settings) {
  auto& s = self->state;
  const auto shard = settings.store.shard;
  s.env = std::move(env);
  s.directory = directory;
  s.settings = std::move(settings);
  s.worker = spawn_blocking(*self, *s.env, storage_worker, s.settings.host.storages(shard), s.settings.store);
  self->attach_functor([worker = s.worker] { caf::anon_send_exit(worker, caf::exit_reason::user_shutdown); });
  const dependencies needs(self, directory);
  s.group = std::make_unique<group_client>(self->core(), needs, shard, s.node());
  s.set_nodes(s.settings.nodes);
  needs.subscribe(roles::membership);
  if (shard != 0) needs.subscribe(roles::shard_manager);
  self->set_down_handler([&s](caf::down_msg& down) { s.member_stopped(down); });
  self->set_exit_handler([&s](caf::exit_msg& exit) {
    s.exiting = true;
    if (s.running)
      s.stop_member();
    else
      s.self->quit(std::move(exit.reason));
  });
  tell_state(self, [&s, shard] {
    return api::json::object{
        {"shard", shard}, {"running", bool(s.running)}, {"complete", s.complete->load()}, {"damage", s.damage}};
  });
  self->defer("advance", [&s] { start_task(s.advance()); });
  return {
      [&s](nodes_atom, const shared<node_list>& nodes) { s.set_nodes(nodes); },
      [&s, shard](changed_atom, const shared<shards::shard_map>& map) {
        if (const auto* placement = map->find(shard)) s.settings.placement = *placement;
      },
  };
}

} // namespace

supervisor::child_spec member_child(const environment_ptr& env, const directory::directory_actor& directory,
                                    const std::shared_ptr<shard_files>& files, const store_config& config,
                                    std::function<void(const replica_actor&)> started) {
  supervisor::child_spec child{.name = config.shard == 0 ? "store" : roles::store_shard(config.shard).name()};
  child.make = [=, notify_started = std::move(started)](caf::event_based_actor* parent) {
    auto carrier = parent->spawn(transport, directory, config.shard);
    auto member = parent->spawn(store, store_dependencies{env, files, carrier, directory}, config);
    member->attach_functor([carrier] { caf::anon_send_exit(carrier, caf::exit_reason::user_shutdown); });
    directory::offer(directory, roles::own_store_member(config.shard, config.self), member);
    if (notify_started) notify_started(member);
    return member;
  };
  // After a disk failure, the files must be opened again. After an exception, the member reloads its state.
  child.restart = {.rule = policies::supervision::restart_rule::on_failure,
                   .failures_max = 1,
                   .survives_exceptions = config.shard == 0};
  return child;
}

caf::actor spawn_replica_manager(caf::local_actor& parent, environment_ptr env, directory::directory_actor directory,
                                 replica_settings settings) {
  return any_actor(parent.spawn(replica_manager, std::move(env), std::move(directory), std::move(settings))).handle();
}

} // namespace troupe::actors::store
