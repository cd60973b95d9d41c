#include "actors/cluster/assembly/fitness_monitor.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/cluster/link/messages.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/notices.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/quorum_probe.hpp"
#include "policies/cluster/notice_roles.hpp"
#include "policies/cluster/peer_fitness.hpp"
#include "policies/framework/health/problems/node_restarting.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include "policies/framework/health/problems/quorum_lost.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

// Pings and quorum reads detect a stuck peer, because a link's heartbeats continue while actors are blocked. Peers
// count a node's restarts, because a killed process cannot record them. A node without peers does not report its own
// restart loop.

namespace troupe::actors::cluster {

namespace {

using policies::health::fitness_notice;
using policies::health::notice_kind;
using policies::health::notice_set;

using fitness_monitor_actor = health::notice_subscriber::extend<
    /// The node records have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// The impairments of this host may have changed.
    caf::reacts_to<fitness_changed_atom>>;

constexpr const char* restart_loop_cause = "the node's process has exited unexpectedly at least three times in a row";
constexpr caf::timespan peer_ping_timeout = 3 * store::quorum_probe::interval;

using worker_pinger_actor = caf::typed_actor<
    /// Pings the worker.
    caf::replies_to<status_atom>::with<bool>>;

/// Keeps the monitor out of reach, because a worker can address any actor that has written to it.
struct worker_pinger_state {
  static inline const char* name = "worker_pinger";
  using self_pointer = stateful<worker_pinger_state, worker_pinger_actor::base>*;
  explicit worker_pinger_state(self_pointer s) : self(s) {}

  task<bool> ping() {
    const auto response = co_await link::ping_presence(self->core(), target, peer_ping_timeout);
    if (!response) throw request_error(response.error());
    co_return *response;
  }

  self_pointer self;
  caf::actor target;
};

worker_pinger_actor::behavior_type worker_pinger(worker_pinger_state::self_pointer self, const caf::actor& owner,
                                                 const caf::actor& target) {
  self->state.target = target;
  self->monitor(owner);
  self->monitor(target);
  self->set_down_handler([self](caf::down_msg&) { self->quit(); });
  tell_state(self, [self] { return api::json::object{{"target", self->state.target.id()}}; });
  return {[self](status_atom) -> caf::result<bool> {
    if (const auto& sender = self->current_sender(); !sender || sender->node() != self->node()) return false;
    return self->respond_with(self->state.ping());
  }};
}

/// It sends messages only to control-plane nodes, so a worker cannot address it.
struct fitness_monitor_state {
  static inline const char* name = "fitness_monitor";
  using self_pointer = stateful<fitness_monitor_state, fitness_monitor_actor::base>*;
  explicit fitness_monitor_state(self_pointer s) : self(s) {}
  /// A restarted monitor does not know what this one has published.
  ~fitness_monitor_state() {
    if (!fitness || fitness->is_stopping()) return;
    publish({});
    rank_providers({});
  }

  struct watched_peer : policies::cluster::peer_fitness {
    std::string subject;
    bool control_plane = false, serves_api = false, is_candidate = false;
    caf::actor presence; ///< Null without a link
    caf::actor pinger;   ///< Only for a worker that can hold a Lease
  };

  void members_changed(const node_list& nodes);
  void watch_peer(std::uint64_t id);
  void forget_peer(std::uint64_t id);
  void exchange_changed(const health::notice_publisher& provider);
  void notice_changed(const health::notice_change& change, const std::string& process);
  void probe_peers();
  task<> ping(std::uint64_t id, caf::actor target);
  void schedule_update();
  void update();
  void update_partition();
  void report_peers();
  void apply_ranks(const policies::cluster::fitness_summary& summary);
  void publish(notice_set wanted);
  void rank_providers(std::map<std::uint64_t, host_rank> wanted);
  void stop(const caf::error& reason);

  self_pointer self;
  directory::directory_actor directory;
  policies::cluster::node_identity own;
  std::shared_ptr<host_fitness> fitness;
  std::shared_ptr<void> subscription;
  std::unique_ptr<impairment_flag> restart_loop, lagging;
  health::reporter problems;
  std::map<std::uint64_t, watched_peer> peers;
  health::notice_publisher exchange;
  std::map<fitness_notice, std::string> notices; ///< Of all hosts, each with the process that published it last
  notice_set published;
  std::map<std::uint64_t, host_rank> ranks; ///< As the directory knows them
  store::store_actor member;
  store::quorum_probe quorum;
  bool has_several_servers = false; ///< Otherwise no host could take over, so no server is probed.
  bool has_probes = false;
  bool is_update_due = false;
  actor_timer probe_timer{self->core(), "probe_peers", [this] { probe_peers(); }};
  /// The control-plane nodes that only other nodes reach. `suspected_cuts` adds those that wait for the timer.
  std::set<std::uint64_t> cuts, suspected_cuts;
  actor_timer partition_timer{self->core(), "confirm_partition", [this] {
                                cuts = suspected_cuts;
                                update();
                              }};
  actor_timer restart_timer{self->core(), "check_restarts", [this] { update(); }};
};

void fitness_monitor_state::members_changed(const node_list& nodes) {
  using kind = policies::cluster::component;
  std::set<std::uint64_t> obsolete;
  for (const auto& each : peers)
    obsolete.insert(each.first);
  for (const auto& node : nodes) {
    const bool is_candidate =
        node.has(kind::scheduler) || node.has(kind::controller_manager) || node.has(kind::cloud_controller);
    if (node.removed || node.id == own.id || !(own.control_plane || node.control_plane || is_candidate)) continue;
    auto& peer = peers[node.id];
    if (obsolete.erase(node.id) == 0) watch_peer(node.id);
    peer.subject = "nodes/" + node.name;
    peer.control_plane = node.control_plane;
    peer.serves_api = node.has(kind::apiserver);
    peer.is_candidate = is_candidate;
  }
  for (const auto id : obsolete)
    forget_peer(id);
  has_several_servers = std::ranges::count_if(nodes, [](const auto& n) { return n.control_plane && !n.removed; }) > 1;
  const bool has_candidates = std::ranges::any_of(peers, [](const auto& each) { return each.second.is_candidate; });
  has_probes = has_several_servers || (own.control_plane && has_candidates);
  if (has_probes) probe_timer.start(store::quorum_probe::interval);
  schedule_update();
}

void fitness_monitor_state::watch_peer(std::uint64_t id) {
  const dependencies needs(self, directory);
  needs.watch(roles::presence(id), [this, id](const caf::actor& provider) {
    peers.at(id).presence = provider;
    if (const auto old = std::exchange(peers.at(id).pinger, nullptr))
      self->send_exit(old, caf::exit_reason::user_shutdown);
    peers.at(id).unanswered_pings = 0;
    schedule_update();
  });
  for (auto known = notices.lower_bound({id}); known != notices.end() && known->first.node == id; ++known)
    notice_changed({known->first, true}, known->second);
}

void fitness_monitor_state::forget_peer(std::uint64_t id) {
  dependencies(self, directory).forget(roles::presence(id));
  problems.clear(health::node_restarting, peers.at(id).subject);
  problems.clear(health::node_unreachable, peers.at(id).subject);
  peers.erase(id);
}

void fitness_monitor_state::exchange_changed(const health::notice_publisher& provider) {
  exchange = provider;
  published.clear();
  for (const auto& [notice, process] : std::exchange(notices, {}))
    notice_changed({notice, false}, {});
  schedule_update();
}

void fitness_monitor_state::notice_changed(const health::notice_change& change, const std::string& process) {
  const auto kind = change.notice.kind;
  if (change.is_active)
    notices[change.notice] = process;
  else
    notices.erase(change.notice);
  if (change.notice == fitness_notice{own.id, notice_kind::restarting}) {
    restart_loop->set(change.is_active);
    problems.set(health::node_restarting, "nodes/" + own.name, change.is_active ? restart_loop_cause : "");
  }
  const auto found = peers.find(change.notice.node);
  // A node can have several cuts, which only the store tells apart.
  if (found == peers.end() || kind == notice_kind::cut) return;
  auto& peer = found->second;
  const auto now = self->clock().now();
  if (change.is_active) {
    peer.notices.insert(kind);
    if (kind == notice_kind::reporting) peer.restarts.linked(process, now);
    if (kind == notice_kind::stopping) peer.restarts.stop_announced();
  } else {
    peer.notices.erase(kind);
    if (kind == notice_kind::reporting) peer.restarts.unlinked(now);
  }
  schedule_update();
}

/// An I/O thread sends the heartbeats of a link, so they continue while all actors of a process are blocked.
void fitness_monitor_state::probe_peers() {
  if (has_probes) probe_timer.start(store::quorum_probe::interval);
  if (has_several_servers && own.control_plane)
    quorum.tick(self->core(), member);
  else
    quorum.confirm();
  for (auto& [id, peer] : peers) {
    const bool is_probed = peer.presence && (peer.control_plane ? has_several_servers : peer.is_candidate);
    peer.start_round(is_probed);
    if (!is_probed) continue;
    if (!peer.control_plane && !peer.pinger)
      peer.pinger = any_actor(self->spawn(worker_pinger, self->core().subscriber(), peer.presence)).handle();
    start_task(ping(id, peer.control_plane ? peer.presence : peer.pinger));
  }
  update();
}

task<> fitness_monitor_state::ping(std::uint64_t id, caf::actor target) {
  const auto response = co_await link::ping_presence(self->core(), target, peer_ping_timeout);
  if (!response)
    spdlog::debug("fitness_monitor: ping_failed node={} error=\"{}\"", id, text_of(response.error()));
  else if (const auto found = peers.find(id); found != peers.end())
    found->second.unanswered_pings = 0;
}

/// A link that opens or closes changes several roles at once.
void fitness_monitor_state::schedule_update() {
  if (!std::exchange(is_update_due, true)) self->defer("update", [this] { update(); });
}

void fitness_monitor_state::update() {
  is_update_due = false;
  update_partition();
  const policies::cluster::own_fitness local{.id = own.id,
                                             .control_plane = own.control_plane,
                                             .has_member = bool(member),
                                             .has_lost_quorum = quorum.lost(),
                                             .is_impaired = fitness->is_impaired(),
                                             .is_stopping = fitness->is_stopping(),
                                             .has_low_disk = fitness->has(impairment::disk_full),
                                             .has_critical_disk = storage::engine::current_disk_level() ==
                                                                  storage::engine::disk_level::critical,
                                             .cuts = cuts};
  std::vector<policies::cluster::ranked_peer> others;
  others.reserve(peers.size());
  for (const auto& [id, peer] : peers) {
    const policies::cluster::peer_fitness& known = peer;
    others.push_back({.id = id,
                      .fitness = known,
                      .is_linked = bool(peer.presence),
                      .serves_api = peer.serves_api,
                      .control_plane = peer.control_plane,
                      .is_candidate = peer.is_candidate});
  }
  auto wanted = policies::cluster::notices_to_publish(local, others, self->clock().now());
  const auto summary = policies::cluster::summarize_fitness(local, others);
  policies::cluster::check_fitness(local, others, summary, wanted);
  report_peers();
  publish(std::move(wanted));
  apply_ranks(summary);
}

void fitness_monitor_state::report_peers() {
  for (const auto& [id, peer] : peers) {
    const bool is_looping = peer.restarts.is_looping(self->clock().now());
    if (is_looping) restart_timer.start(std::chrono::seconds(1));
    problems.set(health::node_restarting, peer.subject, is_looping ? restart_loop_cause : "");
    // Only the quorum shows that the fault is not on this side of the link.
    if (peer.is_stuck() && own.control_plane && !quorum.lost())
      problems.raise(health::node_unreachable, peer.subject,
                     "this member is linked, but its process is blocked or its network is overloaded",
                     std::chrono::seconds(4));
    else
      problems.clear(health::node_unreachable, peer.subject);
  }
}

/// A node that starts or fails does not change all of its links at once, so the finding must last for a while.
void fitness_monitor_state::update_partition() {
  std::set<std::uint64_t> missing;
  for (const auto& [id, peer] : peers) {
    const bool is_cut =
        peer.presence ? peer.has_stalled_link() && !quorum.lost() : peer.notices.contains(notice_kind::linked);
    if (own.control_plane && peer.control_plane && is_cut) missing.insert(id);
  }
  const auto has_healed = [&missing](std::uint64_t id) { return !missing.contains(id); };
  std::erase_if(cuts, has_healed);
  std::erase_if(suspected_cuts, has_healed);
  if (suspected_cuts != cuts || missing == cuts) return;
  suspected_cuts = missing;
  partition_timer.restart(std::chrono::seconds(3));
}

void fitness_monitor_state::apply_ranks(const policies::cluster::fitness_summary& summary) {
  rank_providers(summary.unfit_peers);
  host_ranking ranking{summary.unfit_peers, summary.has_fit_server, summary.partitioned};
  if (summary.own_rank != host_rank::fit) ranking.unfit[own.id] = summary.own_rank;
  lagging->set(summary.is_lagging);
  // A member clears its own report at each message of a leader, however late that message is.
  if (member && quorum.lost() && !summary.is_lagging)
    problems.raise(health::quorum_lost, "store/0", "consistent reads from the store keep failing on this node",
                   store::quorum_probe::interval);
  else
    problems.clear_all(health::quorum_lost);
  fitness->set_impaired_peers(summary.impaired_peers);
  fitness->set_ranking(std::move(ranking));
}

void fitness_monitor_state::publish(notice_set wanted) {
  if (!exchange || wanted == published) return;
  published = std::move(wanted);
  actors::notify(exchange, health::own_notices_atom::value, share(published));
}

void fitness_monitor_state::rank_providers(std::map<std::uint64_t, host_rank> wanted) {
  if (wanted == ranks) return;
  const auto send_rank = [this](std::uint64_t id, host_rank rank) {
    actors::notify(directory, directory::rank_atom::value, id, static_cast<std::uint32_t>(rank));
  };
  for (const auto& each : ranks)
    if (!wanted.contains(each.first)) send_rank(each.first, host_rank::fit);
  for (const auto& [id, rank] : wanted)
    send_rank(id, rank);
  ranks = std::move(wanted);
}

/// Delays the shutdown briefly, so that the notice of a planned stop is sent before the links close.
void fitness_monitor_state::stop(const caf::error& reason) {
  if (!fitness->is_stopping() || peers.empty()) return self->quit(reason);
  self->after("stop", std::chrono::milliseconds(50), [this, reason] { self->quit(reason); });
}

fitness_monitor_actor::behavior_type fitness_monitor(fitness_monitor_state::self_pointer self,
                                                     const environment_ptr& env,
                                                     const directory::directory_actor& directory,
                                                     const policies::cluster::node_identity& own) {
  auto& s = self->state;
  s.directory = directory;
  s.own = own;
  s.fitness = env->fitness();
  s.subscription = s.fitness->subscribe(self->core().subscriber());
  s.restart_loop = std::make_unique<impairment_flag>(s.fitness, impairment::restart_loop);
  s.lagging = std::make_unique<impairment_flag>(s.fitness, impairment::slow_network);
  s.problems = health::reporter(*self);
  self->set_exit_handler([&s](caf::exit_msg& message) { s.stop(message.reason); });
  const dependencies needs(self, directory);
  needs.subscribe(roles::saved_roster);
  if (own.control_plane) needs.bind(roles::store_shard(0), s.member);
  needs.subscribe(roles::fitness_notices, [&s](const auto& provider) { s.exchange_changed(provider); });
  tell_state(self, [&s] {
    const auto name_of = [](const auto& notice) { return api::json::string(policies::cluster::notice_role(notice)); };
    return api::json::object{{"stepsAside", s.fitness->steps_aside()},
                             {"unfitPeers", s.ranks.size()},
                             {"notices", listed(s.published, name_of)}};
  });
  return {
      [&s](health::notice_atom, const health::notice_change& change, const std::string& process) {
        s.notice_changed(change, process);
      },
      [&s](nodes_atom, const shared<node_list>& nodes) { s.members_changed(*nodes); },
      [&s](fitness_changed_atom) { s.schedule_update(); },
  };
}

} // namespace

caf::actor spawn_fitness_monitor(caf::local_actor& parent, const environment_ptr& env,
                                 const directory::directory_actor& directory,
                                 const policies::cluster::node_identity& own) {
  return any_actor(parent.spawn(fitness_monitor, env, directory, own)).handle();
}

} // namespace troupe::actors::cluster
