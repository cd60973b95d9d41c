#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/framework/tunable.hpp"
#include "policies/store/interface/saved_state.hpp"
#include <fmt/format.h>

namespace troupe::actors::simulation {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr auto step = moment{milliseconds(1)};
constexpr auto admission_interval = moment{milliseconds(100)};
constexpr auto placement_interval = moment{milliseconds(250)};
constexpr auto restart_delay = moment{seconds(5)}; ///< what a service manager leaves between two starts
constexpr auto exec_delay = moment{milliseconds(200)}; ///< until a process that restarts itself has checked in
const auto begin_of_time = *api::parse_time("2026-01-01T00:00:00Z");

/// Writes the records of all nodes, as the registrar does when they join.
struct admission_state {
  static inline const char* name = "admission";
};
task<> write_records(stateful<admission_state>* self, directory::client directory, node_list nodes,
                     std::function<void(bool)> done) {
  store::mvcc::txn_request txn;
  for (auto& n : nodes) {
    if (n.id == 1) continue; // The first node writes its own record.
    store::mvcc::put_request put;
    put.key = policies::cluster::node_record_key(n.id);
    put.value = store::mvcc::make_bytes(policies::cluster::encode(n));
    txn.success.emplace_back(std::move(put));
  }
  try {
    const auto member = co_await directory.find(roles::store_shard(0));
    const store::client shard(self->core(), member, seconds(5));
    co_await shard.txn(std::move(txn));
    done(true);
  } catch (const request_error&) {
    done(false);
  }
  self->quit();
}
caf::behavior admission(stateful<admission_state>* self, directory::directory_actor directory, node_list nodes,
                        std::function<void(bool)> done) {
  start_task(write_records(self, {self->core(), directory, seconds(1)}, std::move(nodes), std::move(done)));
  return {[](tick_atom) {}};
}

policies::cluster::node_record record_of(std::uint64_t id, bool control_plane, cluster::component_set components) {
  policies::cluster::node_record out{.id = id,
                                     .name = fmt::format("{}{}", control_plane ? "master" : "worker", id),
                                     .address = fmt::format("192.0.2.{}", id),
                                     .link_port = 6440,
                                     .api_port = 6443,
                                     .pod_cidr = fmt::format("10.244.{}.0/24", id),
                                     .version = "simulated",
                                     .joined = 1'767'225'600};
  out.place(components);
  return out;
}

} // namespace

world::world(const settings& how)
    : shape_(how.shape), network_mode_(how.network), pods_(how.pods), seed_(how.seed),
      turns_max_(how.turns_max), chance_(how.seed), network_(chance_.next()), registrar_(how.registrar),
      skips_syncs_(how.wrong == mutation::skips_syncs) {
  network_.quality(how.quality);
  network_.spoil(how.wrong == mutation::loses_packets ? 5 : 0, how.wrong == mutation::swaps_packets ? 50 : 0);
  for (std::uint64_t id = 1; id <= shape_.control_plane + shape_.workers; ++id) {
    const bool master = id <= shape_.control_plane;
    const auto by_role = policies::cluster::components_of_roles(master, !master);
    records_.push_back(record_of(id, master, how.placement.empty() ? by_role : how.placement.at(id - 1)));
  }
  for (const auto& record : records_) install(record);
  for (auto& [id, n] : nodes_) start(id);
}

world::~world() { shut_down(); }

void world::shut_down() {
  for (auto& [id, n] : nodes_) n.process = nullptr;
}

store::store_config world::store_of(std::uint64_t id) const {
  store::store_config c;
  c.self = id;
  c.join = !nodes_.at(id).config.founder;
  c.patience = seconds(2);
  // Small bounds, so that runs of minutes meet what others meet in days.
  c.page_events_max = tunable("store.page_events", 16U, 2);
  c.flush_entries = tunable("store.flush_entries", 100U, 4);
  c.trim_entries = tunable("store.trim_entries", 20U);
  c.keep_entries = tunable("store.keep_entries", 20U, 4);
  c.log_cache_bytes = tunable("store.log_cache_bytes", 4'096U, 64);
  c.waiting_max = tunable("store.waiting_requests", c.waiting_max, 8);
  c.subscriber_lag_max = tunable("store.subscriber_lag", c.subscriber_lag_max, 16);
  // The checks need one member to report each revision before it is compacted.
  c.history_revisions_max = tunable("store.history_revisions", c.history_revisions_max, 128);
  c.compact_interval = seconds(tunable("store.compact_seconds", c.compact_interval.count()));
  c.history_window = seconds(30);
  return c;
}

store::shard_files* world::files(std::uint64_t id) const {
  const auto& n = nodes_.at(id);
  return (n.disk ? n.disk : n.lost_disk)->files().get();
}

host* world::any_control_plane() const {
  for (auto& [id, n] : nodes_)
    if (n.config.runs(cluster::component::apiserver) && n.process && !n.process->port()->paused)
      return n.process.get();
  return nullptr;
}

std::vector<std::uint64_t> world::nodes_with(cluster::component c) const {
  std::vector<std::uint64_t> out;
  for (auto& [id, n] : nodes_)
    if (!n.gone && n.config.runs(c)) out.push_back(id);
  return out;
}

/// Writes what a node keeps in its data directory after it has joined.
void world::install(const policies::cluster::node_record& record) {
  auto& n = nodes_[record.id];
  n.roster = std::make_shared<node_list>(records_);
  n.config.node_id = record.id;
  n.config.founder = record.id == 1;
  n.config.cluster_id = "simulated";
  n.config.place(record.components());
  n.certified = record.components() & policies::cluster::trusted_components;
  n.config.node_name = record.name;
  n.config.node_ip = record.address;
  n.config.pod_cidr = record.pod_cidr;
  n.config.network = network_mode_;
  n.config.version = record.version;
  n.config.options.edit<runtime::runtime_options>().kind = cluster::runtime_kind::hollow;
  n.config.options.edit<runtime::runtime_options>().hollow_delay_ms = shape_.hollow_delay_ms;
}

void world::add(const policies::cluster::node_record& record) {
  records_.push_back(record);
  install(record);
  start(record.id);
}

void world::purge(std::uint64_t id, bool silent) {
  crash(id, silent);
  auto& n = nodes_.at(id);
  n.gone = true;
  n.disk = nullptr;
  n.lost_disk = nullptr;
}

void world::start(std::uint64_t id) {
  auto& n = nodes_.at(id);
  if (n.process || n.gone) return;
  n.restart.reset();
  if (n.disk && n.disk->ails() == ailment::bit_rot) {
    n.restart = now_ + restart_delay;
    return;
  }
  using policies::cluster::action_for, policies::cluster::replica_action;
  if (n.lost_disk && action_for({.created_before = true, .present = false}) == replica_action::reject) return;
  n.lost_disk = nullptr;
  adopt_placement(id);
  if (!n.config.runs(cluster::component::store)) {
    // If the node gets the store again, it joins with an empty member.
    n.disk = nullptr;
    n.config.founder = false;
  } else if (!n.disk) {
    n.disk = std::make_unique<member_disk>(store_of(id), skips_syncs_);
  }
  host_config c;
  c.cluster = n.config;
  c.roster = n.roster;
  c.seed = policies::chaos::chance(seed_ * 1'000'003 + id * 1'009 + ++n.life).next();
  c.process_number = ++processes_;
  c.start = begin_of_time;
  c.now = now_;
  c.skew = n.skew;
  if (n.disk) c.files = n.disk->files();
  c.store = store_of(id);
  c.registrar = registrar_;
  c.volumes = n.volumes;
  c.offline_state = n.offline_state;
  if (pods_)
    c.pods = [this, id](const runtime::sandbox_config& pod, bool started) { pods_(id, &pod, started); };
  n.process = std::make_unique<host>(network_, std::move(c));
  for (auto& [actor, each] : n.slow) n.process->slow(actor, each);
}

void world::ail(std::uint64_t id, ailment a) {
  if (auto& n = nodes_.at(id); n.disk) n.disk->ail(a);
}

void world::lose_store(std::uint64_t id) {
  auto& n = nodes_.at(id);
  if (!n.disk) return;
  crash(id, false);
  n.disk->ail(ailment::none);
  n.lost_disk = std::move(n.disk);
  start(id);
}

void world::return_store(std::uint64_t id) {
  auto& n = nodes_.at(id);
  if (!n.lost_disk) return;
  n.disk = std::move(n.lost_disk);
  start(id);
}

void world::slow(std::uint64_t id, const std::string& actor, moment each) {
  auto& n = nodes_.at(id);
  if (each.count() > 0) n.slow[actor] = each;
  else n.slow.erase(actor);
  if (n.process) n.process->slow(actor, each);
}

void world::hurry(std::uint64_t id) {
  while (!nodes_.at(id).slow.empty()) slow(id, std::string(nodes_.at(id).slow.begin()->first), {});
}

/// As a service manager does it.
void world::restart_ended() {
  for (auto& [id, n] : nodes_) {
    if (n.process && n.process->ended()) {
      const auto delay = n.process->restarts() ? exec_delay : restart_delay;
      crash(id, false);
      n.restart = now_ + delay;
    }
    if (n.restart && *n.restart <= now_) start(id);
  }
}

void world::crash(std::uint64_t id, bool silent) {
  auto& n = nodes_.at(id);
  n.restart.reset();
  if (!n.process) return;
  // Some of what is in mailboxes is still done, the rest never.
  for (auto turns = chance_.below(12); turns > 0 && n.process->busy(); --turns) note(n.process->turn(chance_));
  if (silent) n.process->port()->paused = true;
  n.process = nullptr;
  if (pods_) pods_(id, nullptr, false);
  if (!n.disk) return;
  if (auto wrong = n.disk->crash(silent, chance_); !wrong.empty() && stuck_.empty())
    stuck_ = fmt::format("after a crash, member {} cannot recover from its disk: {}", id, wrong);
}

void world::pause(std::uint64_t id, bool stands) {
  if (auto* h = at(id)) h->port()->paused = stands;
}

void world::skew(std::uint64_t id, moment by) {
  nodes_.at(id).skew = by;
  if (auto* h = at(id)) h->skew(by);
}

/// Delivers all mail, one message of one actor after another, in an order that is up to chance.
void world::settle() {
  for (std::uint64_t turns = 0;; ++turns) {
    if (turns > turns_max_) {
      stuck_ = fmt::format("actors are in an endless message loop at {} ms",
                           std::chrono::duration_cast<milliseconds>(now_).count());
      return;
    }
    able_.clear();
    for (auto& [id, n] : nodes_)
      if (n.process && !n.process->port()->paused && n.process->busy()) able_.push_back(n.process.get());
    if (able_.empty()) {
      bool any = false;
      for (auto& [id, n] : nodes_)
        while (n.process && !n.process->port()->paused && n.process->turn_network()) any = true;
      any |= network_.collect(now_);
      if (!any) return;
      continue;
    }
    auto& h = *able_[chance_.below(able_.size())];
    note(h.id() ^ static_cast<std::uint64_t>(now_.count()));
    note(h.turn(chance_));
    ++deliveries_;
  }
}

void world::admit() {
  auto* first = at(1);
  if (admitted_ || admitting_ || !first || now_ % admission_interval != moment{0}) return;
  admitting_ = true;
  first->system().spawn(admission, first->directory(), records_, [this](bool good) {
    admitting_ = false;
    admitted_ = good;
  });
}

/// When time goes on after `settle`: at the first step in which a timer is due, something arrives, or somebody outside
/// of the cluster has something to do.
moment world::next_step(moment end) const {
  auto next = std::min(end, network_.next());
  auto sooner = [&next](moment other) { next = std::min(next, other); };
  for (auto& [id, n] : nodes_) {
    if (n.restart) sooner(*n.restart);
    if (!n.process) continue;
    if (n.process->ended()) return now_ + step;
    if (!n.process->port()->paused) sooner(n.process->next());
    if (n.process->must_restart() || !n.process->linked()) sooner((now_ / placement_interval + 1) * placement_interval);
  }
  if (!admitted_ && !admitting_ && at(1)) sooner((now_ / admission_interval + 1) * admission_interval);
  if (due_ && next > now_ + step) sooner(due_());
  auto steps = (next + step - moment{1}) / step; // What is due within a step happens at its end.
  return std::max(steps * step, now_ + step);
}

void world::pass(moment duration) {
  for (auto end = now_ + duration; now_ < end && stuck_.empty();) {
    settle();
    now_ = next_step(end);
    for (auto& [id, n] : nodes_)
      if (n.process && !n.process->port()->paused) n.process->advance(now_);
    network_.deliver(now_);
    restart_ended();
    if (now_ % placement_interval == moment{0}) watch_placements();
    admit();
    if (each_step_) each_step_();
  }
}

bool world::pass_until(const std::function<bool()>& condition, moment limit) {
  for (auto end = now_ + limit; now_ < end && stuck_.empty();) {
    if (condition()) return true;
    pass(milliseconds(10));
  }
  return condition();
}

} // namespace troupe::actors::simulation
