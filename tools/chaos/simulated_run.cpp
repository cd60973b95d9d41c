#include "tools/chaos/simulated_run.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/framework/invariant.hpp"
#include <chrono>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {

using std::chrono::milliseconds;
namespace chaos = policies::chaos;
namespace simulation = actors::simulation;

/// Members tell their state ten times a second; what is at rest has told it by then.
constexpr std::uint64_t settle_ms = 500;
/// How long hosts may keep what they no longer need, once the cluster has converged.
constexpr std::uint64_t cleanup_ms = 10'000;
/// How long informers may lag by then. That of a deleted type stops after ten seconds.
constexpr std::uint64_t informer_lag_ms = 15'000;

simulated_run::simulated_run(const chaos::scenario& what, std::uint64_t seed, simulation::mutation wrong)
    : limits_(what.cluster.tiny_limits ? std::make_unique<chaos::tiny_limits>(seed) : nullptr),
      run_(what, {.seed = seed, .shape = {what.cluster.control_plane, what.cluster.workers}, .wrong = wrong,
                  .pods = [this](auto node, auto* pod, bool started) { checks_.pod_changed(node, pod, started); },
                  .registrar = what.load.owner.every_ms > 0 || is_placed_freely(what),
                  .placement = chaos::initial_layout(what.cluster, seed)}) {
  run_.world().each_step([this] { step(); }, [this] { return due(); });
}

// A process that stops calls back into the other members, so they must still exist.
simulated_run::~simulated_run() { run_.world().shut_down(); }

void simulated_run::step() {
  if (const auto violation = violation_record::take()) run_.violated(*violation);
  if (run_.now_ms() % 1'000 == 0) checks_.check_caches();
  members_.observe();
  run_.step();
  if (run_.now_ms() % 1'000 == 0 && spdlog::should_log(spdlog::level::debug)) {
    spdlog::debug("chaos: time ms={} waiting=\"{}\"", run_.now_ms(), waiting());
  }
}

/// When `step` has something to do, if nothing happens in the cluster before.
simulation::moment simulated_run::due() const {
  auto next = members_.has_unobserved() ? 0 : run_.next_step_ms();
  if (spdlog::should_log(spdlog::level::debug)) next = std::min(next, (run_.now_ms() / 1'000 + 1) * 1'000);
  constexpr std::uint64_t far_ms = 1'000'000'000;
  return milliseconds(std::min(next, far_ms));
}

void simulated_run::start_workloads() {
  run_.begin_load();
  start_rollouts(run_);
  namespaces_.schedule();
  if (const auto every = run_.load().owner.every_ms) run_.at(run_.begin_ms() + every, [this] { admin_.command(); });
  for (std::size_t n = 0; n < run_.load().watches.clients; ++n) watches_.emplace_back(run_, n).keep_moving();
  prepare_side_load(run_, checks_);
}

void simulated_run::verify() {
  run_.check_writes();
  members_.verify_members();
  for (auto& watch : watches_) watch.verify();
  checks_.verify_owners();
}

void simulated_run::summarize() {
  auto& results = run_.results();
  results.trace = run_.world().trace() * 31 + members_.history_checksum();
  results.messages = run_.world().deliveries();
  results.virtual_ms = run_.now_ms();
  results.pods_bound = checks_.pods_bound();
  results.terms = members_.terms();
  results.revisions = static_cast<std::uint64_t>(run_.store().revision());
  results.connections = run_.world().wires().connections();
  if (limits_) results.limits = limits_->lowered();
}

report simulated_run::run() {
  auto& results = run_.results();
  auto real = std::chrono::steady_clock::now();
  auto go_on = [&](const std::function<bool()>& until, std::uint64_t limit_ms) {
    auto over = [&] { return !results.violation.empty() || interrupted() || until(); };
    return run_.world().pass_until(over, milliseconds(limit_ms));
  };
  if (!go_on([this] { return waiting().empty(); }, run_.scenario().ready_ms) && !interrupted())
    run_.violated("the cluster did not become ready: " + waiting());
  if (run_.scenario().cluster.random_placement)
    for (const auto& node : admin_.records())
      results.placement.push_back(fmt::format("{} starts with {}", node.name, to_text(node.components())));
  start_workloads();
  faults_.schedule();
  go_on([this] { return run_.now_ms() >= run_.begin_ms() + run_.scenario().run_ms; }, run_.scenario().run_ms + 1'000);
  run_.end_load();
  faults_.heal();
  admin_.remove_lost_nodes();
  namespaces_.sweep();
  if (!go_on([this] { return waiting().empty(); }, run_.scenario().converge_ms) && !interrupted())
    run_.hold("convergence", "the cluster did not converge after the last fault: " + waiting());
  if (chaos::checks(run_.scenario(), "placement") && !go_on([this] { return admin_.misplaced().empty(); }, cleanup_ms))
    run_.hold("placement", admin_.misplaced());
  if (chaos::checks(run_.scenario(), "informers") &&
      !go_on([this] { return checks_.outdated_informer().empty(); }, informer_lag_ms))
    run_.hold("informers", checks_.outdated_informer());
  for (auto& watch : watches_) watch.reconnect(); // Their servers may have ended.
  go_on([] { return false; }, settle_ms);
  checks_.check_caches();
  if (interrupted()) results.unproven.push_back(fmt::format("the run was interrupted at {} ms", run_.now_ms()));
  else if (results.violation.empty()) verify();
  if (!run_.world().stuck().empty()) run_.violated(run_.world().stuck());
  summarize();
  results.real_seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - real).count();
  // The shutdown fails the open requests, which the report must not count. Its violations still belong to this run.
  auto verdict = results;
  run_.world().shut_down();
  if (const auto violation = violation_record::take(); violation && verdict.violation.empty())
    verdict.violation = "during shutdown: " + *violation;
  return verdict;
}

} // namespace troupe::tools::chaos
