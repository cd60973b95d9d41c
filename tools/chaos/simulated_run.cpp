#include "tools/chaos/simulated_run.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/framework/invariant.hpp"
#include <chrono>
#include <fmt/format.h>
#include <limits>
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {

using std::chrono::milliseconds;
namespace chaos = policies::chaos;
namespace simulation = actors::simulation;

/// Members tell their state ten times a second; what is at rest has told it by then.
constexpr std::uint64_t settle_ms = 500;
constexpr std::uint64_t late_ms = 30'000;
/// How long hosts may keep what they no longer need, once the cluster has converged.
constexpr std::uint64_t cleanup_ms = 10'000;
/// How long informers may lag by then. That of a deleted type stops after ten seconds.
constexpr std::uint64_t informer_lag_ms = 15'000;

simulated_run::simulated_run(const chaos::scenario& what, std::uint64_t seed, simulation::mutation wrong)
    : scenario_run(what, seed, "default"),
      placed_freely_(what.cluster.random_placement || chaos::changes_placement(what)),
      limits_(what.cluster.tiny_limits ? std::make_unique<chaos::tiny_limits>(seed) : nullptr),
      world_({.seed = seed, .shape = {what.cluster.control_plane, what.cluster.workers}, .wrong = wrong,
              .pods = [this](auto node, auto* pod, bool started) { runs(node, pod, started); },
              .registrar = what.load.owner.every_ms > 0 || placed_freely_,
              .placement = chaos::initial_layout(what.cluster, seed)}) {
  // A request that nobody waits for any more may still be carried out.
  if (scenario_.random.every_ms > 0 || !scenario_.schedule.empty()) surges_.late(late_ms);
  world_.each_step([this] { step(); }, [this] { return due(); });
}

simulated_run::~simulated_run() { working_ = false; }

std::uint64_t simulated_run::now_ms() const {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<milliseconds>(world_.now()).count());
}

void simulated_run::step() {
  if (const auto violation = violation_record::take()) violated(*violation);
  if (now_ms() % 1'000 == 0) check_caches();
  attend();
  run_due_timers();
  work();
  if (now_ms() % 1'000 == 0 && spdlog::should_log(spdlog::level::debug)) {
    spdlog::debug("chaos: time ms={} waiting=\"{}\"", now_ms(), waiting());
  }
}

/// When `step` has something to do, if nothing happens in the cluster before.
simulation::moment simulated_run::due() const {
  auto next = std::numeric_limits<std::uint64_t>::max();
  if (!plan_.empty()) next = plan_.begin()->first;
  if (working_)
    for (auto& c : clients_)
      if (!c.busy) next = std::min(next, c.next_ms);
  for (auto id : world_.masters())
    if (unattended(id)) next = 0;
  if (spdlog::should_log(spdlog::level::debug)) next = std::min(next, (now_ms() / 1'000 + 1) * 1'000);
  constexpr std::uint64_t far_ms = 1'000'000'000;
  return milliseconds(std::min(next, far_ms));
}

bool simulated_run::unattended(std::uint64_t id) const {
  auto known = attended_.find(id);
  return world_.at(id) && (known == attended_.end() || known->second != world_.life(id));
}

/// Gives every process of the control plane that has none its observer.
void simulated_run::attend() {
  for (auto id : world_.masters()) {
    if (!unattended(id)) continue;
    attended_[id] = world_.life(id);
    auto listener = std::make_shared<simulation::observer_listener>();
    listener->changed = [this, id](const actors::store::event_batch& b) { told(id, b); };
    listener->status = [this](const actors::store::store_status& s) { leads(s); };
    listener->violated = [this, id](const std::string& what) {
      hold("watches", fmt::format("member {}: {}", id, what));
    };
    listener->skipped = [this, id](std::int64_t upto) { hold("watches", history_.skipped(id, upto)); };
    simulation::observe(*world_.at(id), std::max<std::int64_t>(history_.told_by(id), 1) + 1, std::move(listener));
  }
}

void simulated_run::summarize() {
  report_.trace = world_.trace() * 31 + contents_;
  report_.messages = world_.deliveries();
  report_.virtual_ms = now_ms();
  report_.pods_bound = bindings_.bound();
  report_.terms = leaders_.terms();
  report_.revisions = history_.all().empty() ? 0 : static_cast<std::uint64_t>(history_.all().back().at);
  report_.connections = world_.wires().connections();
  if (limits_) report_.limits = limits_->lowered();
}

report simulated_run::run() {
  auto real = std::chrono::steady_clock::now();
  auto go_on = [this](const std::function<bool()>& until, std::uint64_t limit_ms) {
    auto over = [&] { return !report_.violation.empty() || interrupted() || until(); };
    return world_.pass_until(over, milliseconds(limit_ms));
  };
  if (!go_on([this] { return waiting().empty(); }, scenario_.ready_ms) && !interrupted())
    violated("the cluster did not become ready: " + waiting());
  begin_ms_ = report_.begin_ms = last_write_ms_ = now_ms();
  if (scenario_.cluster.random_placement)
    for (const auto& node : records())
      report_.placement.push_back(fmt::format("{} starts with {}", node.name, to_text(node.components())));
  prepare_workload();
  prepare_side_load();
  for (auto& f : chaos::plan_faults(scenario_, report_.seed)) {
    if (f.what == chaos::fault_kind::container_kill) {
      report_.skipped = {"the fault containerKill: simulated pods have no processes"};
      continue;
    }
    report_.timeline.push_back(chaos::describe(f, scenario_.cluster));
    report_.faults.push_back({begin_ms_ + f.at_ms, begin_ms_ + f.at_ms + f.for_ms, report_.timeline.back()});
    at(begin_ms_ + f.at_ms, [this, f] { set_fault(f, true); });
    if (!chaos::changes_placement(f.what)) at(begin_ms_ + f.at_ms + f.for_ms, [this, f] { set_fault(f, false); });
  }
  go_on([this] { return now_ms() >= begin_ms_ + scenario_.run_ms; }, scenario_.run_ms + 1'000);
  heal();
  report_.end_ms = now_ms();
  working_ = false;
  sweep();
  if (!go_on([this] { return waiting().empty(); }, scenario_.converge_ms) && !interrupted())
    hold("convergence", "the cluster did not converge after the last fault: " + waiting());
  if (chaos::checks(scenario_, "placement") && !go_on([this] { return misplaced().empty(); }, cleanup_ms))
    hold("placement", misplaced());
  if (chaos::checks(scenario_, "informers") && !go_on([this] { return outdated_informer().empty(); }, informer_lag_ms))
    hold("informers", outdated_informer());
  for (std::size_t n = 0; n < watchers_.size(); ++n) follow(n); // Their servers may have ended.
  go_on([] { return false; }, settle_ms);
  check_caches();
  if (interrupted()) report_.unproven.push_back(fmt::format("the run was interrupted at {} ms", now_ms()));
  else if (report_.violation.empty()) verify();
  if (!world_.stuck().empty()) violated(world_.stuck());
  summarize();
  report_.real_seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - real).count();
  // The shutdown fails the open requests, which the report must not count. Its violations still belong to this run.
  auto result = report_;
  world_.shut_down();
  if (const auto violation = violation_record::take(); violation && result.violation.empty())
    result.violation = "during shutdown: " + *violation;
  return result;
}

} // namespace troupe::tools::chaos
