#include "actors/diagnostics/simulation/world.hpp"
#include "actors/diagnostics/simulation/placement_monitor.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/diagnostics/simulation/restore.hpp"
#include "policies/cluster/join/token.hpp"
#include "policies/framework/components.hpp"
#include "policies/framework/invariant.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::simulation {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr auto step = moment{milliseconds(1)};
constexpr auto admission_interval = moment{milliseconds(20)};
constexpr auto restart_delay = moment{seconds(5)}; ///< what a service manager leaves between two starts
constexpr auto exec_delay = moment{milliseconds(50)}; ///< of a process that restarts itself

} // namespace

world::world(const settings& how)
    : shape_(how.shape), network_mode_(how.network), pods_(how.pods), seed_(how.seed),
      turns_max_(how.turns_max), chance_(how.seed), network_(chance_.next()),
      skips_syncs_(how.wrong == mutation::skips_syncs) {
  after_each_step([this, placements = placement_monitor()]() mutable { placements.check(*this); });
  network_.quality(how.quality);
  network_.spoil(how.wrong == mutation::loses_packets ? 5 : 0, how.wrong == mutation::swaps_packets ? 50 : 0);
  for (std::uint64_t id = 1; id <= shape_.control_plane + shape_.workers; ++id) {
    const bool master = id <= shape_.control_plane;
    const auto by_role = policies::cluster::components_of_roles(master, !master);
    add(fmt::format("{}{}", master ? "master" : "worker", id),
        how.placement.empty() ? by_role : how.placement.at(id - 1));
  }
}

world::~world() { shut_down(); }

void world::shut_down() {
  for (auto& [id, n] : nodes_) n.process = nullptr;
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

void world::add(const std::string& node_name, cluster::component_set components) {
  const auto id = size() + 1;
  auto& n = nodes_[id];
  n.id = id;
  n.flags.data_dir = data_dir;
  n.flags.node_name = node_name;
  n.flags.place(components);
  n.flags.options.edit<cluster::requested_network>().network = network_mode_;
  n.flags.options.edit<runtime::runtime_options>().kind = cluster::runtime_kind::hollow;
  n.flags.options.edit<runtime::runtime_options>().hollow_delay_ms = shape_.hollow_delay_ms;
  n.config = n.flags;
  n.skips_syncs = skips_syncs_;
  n.store_files = std::make_unique<store_disks>(skips_syncs_);
  start(id);
}

std::uint64_t world::next_to_join() const {
  for (const auto& [id, n] : nodes_)
    if (!n.is_member && !n.gone) return id;
  return 0;
}

void world::purge(std::uint64_t id, bool silent) {
  crash(id, silent);
  auto& n = nodes_.at(id);
  n.gone = true;
  n.store_files = std::make_unique<store_disks>(skips_syncs_);
}

void world::start(std::uint64_t id) {
  auto& n = nodes_.at(id);
  if (n.process || n.gone) return;
  n.restart.reset();
  host_config c;
  c.seed = policies::chaos::chance(seed_ * 1'000'003 + id * 1'009 + ++n.life).next();
  c.process_number = ++processes_;
  c.now = now_;
  if (pods_)
    c.pods = [this, id](const runtime::sandbox_config& pod, bool started) { pods_(id, &pod, started); };
  n.process = std::make_unique<host>(network_, n, std::move(c));
  for (auto& [actor, each] : n.slow) n.process->slow(actor, each);
  if (n.is_member || id == 1) n.process->start();
}

void world::fail_power_after(std::uint64_t id, std::uint64_t count) {
  if (at(id) && !at(id)->ended()) node_files(id).fail_power_after(count, [this, id] { pause(id, true); });
}

void world::ail(std::uint64_t id, ailment a) {
  nodes_.at(id).store_files->ail(a);
  restart_for_intact_store(id);
}

void world::lose_store(std::uint64_t id) {
  if (!files(id)) return;
  crash(id, false);
  nodes_.at(id).store_files->ail(ailment::none);
  nodes_.at(id).store_files->lose();
  start(id);
}

void world::return_store(std::uint64_t id) {
  nodes_.at(id).store_files->restore();
  restart_for_intact_store(id);
}

void world::restart_for_intact_store(std::uint64_t id) {
  if (!at(id) || !nodes_.at(id).store_files->needs_restart()) return;
  crash(id, false);
  start(id);
}

std::optional<disk_image> world::copy_disk(std::uint64_t id) const {
  const auto& n = nodes_.at(id);
  disk_image image{n.config, n.files, n.store_files->copy(), *n.volumes, n.offline_state->content};
  if (!image.store_files || !n.is_member || n.gone) return std::nullopt;
  image.files.restore_power();
  return image;
}

void world::replace_disk(std::uint64_t id, disk_image image) {
  crash(id, false);
  auto& n = nodes_.at(id);
  n.config = std::move(image.config);
  n.files = std::move(image.files);
  n.store_files = std::move(image.store_files);
  *n.volumes = std::move(image.volumes);
  n.offline_state->content = std::move(image.offline_state);
}

error_or<> world::restore(std::uint64_t id, disk_image backup) {
  crash(id, false);
  auto& n = nodes_.at(id);
  n.files.restore_power();
  const auto port = std::make_shared<process_port>();
  port->address = network_.address_of(id);
  const auto random = static_cast<std::uint32_t>(chance_.next());
  return restore_backup(backup, n, *node_host_of(n, network_, port, [this] { return now_; }), random);
}

void world::install_release(std::uint64_t id, bool previous) {
  const bool was_running = at(id) != nullptr;
  if (was_running) crash(id, false);
  nodes_.at(id).has_previous_release = previous;
  if (was_running) start(id);
}

void world::slow(std::uint64_t id, const std::string& actor, moment each) {
  auto& n = nodes_.at(id);
  if (each.count() > 0) n.slow[actor] = each;
  else n.slow.erase(actor);
  if (n.process) n.process->slow(actor, each);
}

void world::set_limits(std::uint64_t id, const machine_limits& limits) {
  const auto write_time = [](const machine_limits& of) {
    return of.is_disk_hung ? moment{std::chrono::years(1)} : of.sync_time;
  };
  if (write_time(std::exchange(nodes_.at(id).limits, limits)) == write_time(limits)) return;
  slow(id, "log_writer", {}); // A write that is in progress must not keep its former delay.
  slow(id, "log_writer", write_time(limits));
}

void world::hurry(std::uint64_t id) {
  while (!nodes_.at(id).slow.empty()) slow(id, std::string(nodes_.at(id).slow.begin()->first), {});
}

/// As a service manager does it.
void world::restart_ended() {
  for (auto& [id, n] : nodes_) {
    if (n.process && n.process->ended()) {
      using cluster::process_exit;
      const auto requested = n.process->requested_exit();
      const bool has_power = n.files.has_power();
      n.failure = has_power ? n.process->failure() : "";
      spdlog::info("simulation: process_ended node={} power={} error=\"{}\"", name(id), has_power, n.failure);
      if (requested == process_exit::cloned) stuck_ = name(id) + " was mistaken for a copy of itself";
      crash(id, !has_power);
      if (!has_power) n.restart = now_ + seconds(1);
      else if (requested != process_exit::removed)
        n.restart = now_ + (requested == process_exit::restart ? exec_delay : restart_delay);
    }
    if (n.restart && *n.restart <= now_) start(id);
  }
}

void world::crash(std::uint64_t id, bool silent) {
  auto& n = nodes_.at(id);
  n.restart.reset();
  if (!n.process) return;
  // Some of what is in mailboxes is still done, the rest never.
  for (auto turns = chance_.below(12); turns > 0 && n.process->busy(); --turns) {
    note(n.process->turn(chance_));
    run_checks();
  }
  if (silent) n.process->port()->paused = true;
  n.process = nullptr;
  if (pods_) pods_(id, nullptr, false);
  if (auto wrong = n.store_files->crash(silent, chance_); !wrong.empty() && stuck_.empty())
    stuck_ = fmt::format("after a crash, member {} cannot recover from its disk: {}", id, wrong);
}

void world::pause(std::uint64_t id, bool stands) {
  if (auto* h = at(id)) h->port()->paused = stands;
}

/// Delivers all mail, one message of one actor after another, in an order that is up to chance.
void world::settle() {
  for (std::uint64_t turns = 0; stuck_.empty(); ++turns) {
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
        while (n.process && !n.process->port()->paused && n.process->turn_network()) {
          any = true;
          run_checks();
        }
      any |= network_.collect(now_);
      if (!any) return;
      continue;
    }
    auto& h = *able_[chance_.below(able_.size())];
    note(h.id() ^ static_cast<std::uint64_t>(now_.count()));
    crypto_.reseed(chance_.next());
    note(h.turn(chance_));
    ++deliveries_;
    run_checks();
  }
}

void world::run_checks() {
  if (!stuck_.empty()) return;
  try {
    for (const auto& check : checks_) check();
  } catch (const invariant_violation& violation) {
    stuck_ = violation.what();
  }
}

/// Creates a token for the next machine, as its administrator would.
void world::admit() {
  if (admitting_ || now_ % admission_interval != moment{0}) return;
  const auto id = next_to_join();
  if (id == 0 || !at(id) || at(id)->started()) return;
  auto servers = nodes_with(cluster::component::apiserver);
  std::erase_if(servers, [this](auto server) { return !at(server) || !at(server)->ready(); });
  if (servers.empty()) return;
  admitting_ = true;
  policies::joining::token_wish wish;
  wish.components = nodes_.at(id).flags.components();
  const auto created = [this, id](const join::answer* response) {
    admitting_ = false;
    if (response && response->code == 201 && at(id))
      at(id)->start(std::string(api::string_at(api::parse_or_null(response->body), {"joinString"})));
  };
  ask_registrar(*at(servers[chance_.below(servers.size())]), {"POST", "tokens", encode(wish)}, seconds(5), created);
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
  }
  if (!admitting_ && next_to_join() != 0) sooner((now_ / admission_interval + 1) * admission_interval);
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
    admit();
    run_checks();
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
