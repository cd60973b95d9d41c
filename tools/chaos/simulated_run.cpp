#include "tools/chaos/simulated_run.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/diagnostics/chaos/features.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/address.hpp"
#include "policies/text/ip.hpp"
#include "tools/chaos/live/rest.hpp"
#include <algorithm>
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
/// How long replicas may stay degraded by then.
constexpr std::uint64_t repair_ms = 60'000;
/// How long informers may lag by then. That of a deleted type stops after ten seconds.
constexpr std::uint64_t informer_lag_ms = 15'000;

simulated_run::simulated_run(const chaos::scenario& what, std::uint64_t seed, simulation::mutation wrong)
    : simulated_run(chaos::combine_features(what, seed), chaos::choose_features(what, seed), seed, wrong) {}

simulated_run::simulated_run(const chaos::scenario& combined, const std::set<chaos::feature>& chosen,
                             std::uint64_t seed, simulation::mutation wrong)
    : limits_(combined.cluster.tiny_limits ? std::make_unique<chaos::tiny_limits>(seed) : nullptr),
      run_(combined, {.seed = seed, .shape = {combined.cluster.control_plane, combined.cluster.workers}, .wrong = wrong,
                  .pods = [this](auto node, auto* pod, bool started) { checks_.pod_changed(node, pod, started); },
                  .placement = chaos::initial_layout(combined.cluster, seed)}) {
  for (const auto each : chosen) run_.results().features.emplace(name_of(each), 0);
  run_.world().each_step([this] { step(); }, [this] { return due(); });
}

// A process that stops calls back into the other members, so they must still exist.
simulated_run::~simulated_run() { run_.world().shut_down(); }

void simulated_run::step() {
  if (!run_.world().stuck().empty()) run_.violated(run_.world().stuck());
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
  maintenance_.schedule();
  if (const auto every = run_.load().owner.every_ms) run_.at(run_.begin_ms() + every, [this] { admin_.command(); });
  for (const auto& resource : run_.load().watches.resources)
    for (std::size_t n = 0; n < run_.load().watches.clients; ++n)
      watches_.emplace_back(run_, api::parse_group_resource(resource), n).keep_moving();
  prepare_side_load(run_, checks_);
  if (run_.scenario().forbids_failovers) liveness_.forbid_failovers();
}

void simulated_run::end_history(bool is_restore) {
  run_.check_writes();
  verify_watches();
  for (auto& watch : watches_) watch.abandon_history(is_restore);
}

void simulated_run::begin_history(bool is_restore) {
  run_.forget_writes();
  checks_.history_replaced(is_restore);
  members_.history_replaced();
  maintenance_.history_replaced();
  objects_waited_ = {};
  // The copy may be older than the objects of the workloads.
  run_.create_registers();
  create_rollouts(run_);
}

void simulated_run::verify_watches() {
  const auto history = run_.store().merged();
  for (auto& watch : watches_) watch.verify(history);
}

std::string simulated_run::lagging_watch() const {
  if (watches_.empty()) return {};
  const auto history = run_.store().merged();
  for (const auto& watch : watches_)
    if (auto lag = watch.lag(history); !lag.empty()) return lag;
  return {};
}

void simulated_run::verify() {
  run_.check_writes();
  for (std::uint32_t shard = 0; shard < run_.scenario().cluster.shards; ++shard) members_.verify_members(shard);
  verify_watches();
  run_.hold("watches", lagging_watch());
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
  const auto converges = [&](std::uint64_t limit_ms) { return go_on([this] { return waiting().empty(); }, limit_ms); };
  bool is_ready = converges(run_.scenario().ready_ms);
  if (is_ready && run_.scenario().cluster.shards > 1) {
    maintenance_.add_shards();
    is_ready = converges(run_.scenario().ready_ms);
  }
  if (!is_ready && !interrupted())
    run_.violated("the cluster did not become ready: " + waiting());
  if (run_.scenario().cluster.random_placement)
    for (const auto& node : admin_.records())
      results.placement.push_back(fmt::format("{} starts with {}", node.name, to_text(node.components())));
  start_workloads();
  faults_.schedule();
  go_on([this] { return run_.now_ms() >= run_.begin_ms() + run_.scenario().run_ms; }, run_.scenario().run_ms + 1'000);
  const auto lasting_ms = run_.scenario().lasting.for_ms;
  if (lasting_ms > 0 && results.violation.empty() && !interrupted()) {
    liveness_.begin_lasting_faults(faults_);
    go_on([] { return false; }, lasting_ms);
  }
  run_.end_load();
  faults_.heal();
  admin_.remove_lost_nodes();
  namespaces_.sweep();
  if (lasting_ms > 0 && chaos::checks(run_.scenario(), "detection") &&
      !go_on([this] { return liveness_.uncleared_problems().empty(); }, run_.scenario().converge_ms))
    run_.hold("detection", "after the faults have ended, " + liveness_.uncleared_problems());
  const bool has_converged = converges(run_.scenario().converge_ms);
  if (has_converged) maintenance_.verify();
  if (!(has_converged && converges(repair_ms)) && !interrupted())
    run_.hold("convergence", "the cluster did not converge after the last fault: " + waiting());
  if (chaos::checks(run_.scenario(), "placement") && !go_on([this] { return admin_.misplaced().empty(); }, cleanup_ms))
    run_.hold("placement", admin_.misplaced());
  if (chaos::checks(run_.scenario(), "informers") &&
      !go_on([this] { return checks_.outdated_informer().empty(); }, informer_lag_ms))
    run_.hold("informers", checks_.outdated_informer());
  for (auto& watch : watches_) watch.reconnect(); // Their servers may have ended.
  go_on([] { return false; }, settle_ms);
  go_on([this] { return lagging_watch().empty(); }, settle_ms); // Leases keep changing.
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

// What a cluster at rest looks like, read from the history of its store; and if it does not, who waits for what.

namespace {

bool leads_to(const net::nftables::balance& rule, const std::set<text::ip_address>& pods) {
  return std::all_of(rule.endpoints.begin(), rule.endpoints.end(), [&](auto& e) { return pods.contains(e.address); });
}

void nodes_waiting(const run_context& run, const actors::node_list& records, std::vector<std::string>& out) {
  std::map<std::string_view, bool> found;
  for (const corev1::node node : run.store().objects("nodes")) found[node.name()] = api::is_node_ready(node);
  for (const auto& record : records) {
    if (!record.worker) continue;
    const auto id = record.id;
    auto at = found.find(run.world().name(id));
    if (at == found.end()) out.push_back(fmt::format("node {} has not registered itself", run.world().name(id)));
    else if (!at->second) out.push_back(fmt::format("node {} is not Ready", run.world().name(id)));
  }
}

/// They go when each of their pods has succeeded and was counted.
void jobs_waiting(const run_context& run, std::vector<std::string>& out) {
  for (const batchv1::job job : run.store().objects("jobs.batch"))
    out.push_back(fmt::format("Job {} has completed {} of {} pods", job.name(), job.status().succeeded(),
                              job.spec().completions().value_or(0)));
}

void sets_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().identities.sets; ++n) {
    auto* set = run.store().stored("statefulsets.apps", fmt::format("db-{}", n));
    auto number = [&](std::string_view field) { return set ? api::int_at(*set, {"status", field}) : -1; };
    auto wanted = set ? api::int_at(*set, {"spec", "replicas"}, 1) : 0;
    if (!set || number("observedGeneration") < api::int_at(*set, {"metadata", "generation"}) ||
        number("replicas") != wanted || number("updatedReplicas") != wanted || number("availableReplicas") != wanted)
      out.push_back(fmt::format("StatefulSet db-{} needs {} pods and has {} ({} updated, {} available)", n,
                                wanted, number("replicas"), number("updatedReplicas"), number("availableReplicas")));
  }
}

/// Each claim has its volume, and each volume its claim and its directory; there is nothing else on the nodes.
void volumes_waiting(const run_context& run, std::vector<std::string>& out) {
  auto not_bound = [&](auto object, std::string_view kind) {
    if (const auto phase = object.status().phase(); phase != "Bound")
      out.push_back(fmt::format("{} {} is {}", kind, object.name(), phase));
  };
  std::set<std::string> wanted, there;
  for (const corev1::persistent_volume_claim claim : run.store().objects("persistentvolumeclaims"))
    not_bound(claim, "claim");
  for (const corev1::persistent_volume volume : run.store().objects("persistentvolumes")) {
    not_bound(volume, "volume");
    const auto node = volume.spec().csi().volume_attributes()["local.troupe.dev/node"];
    wanted.insert(fmt::format("{} on {}", volume.name(), node));
  }
  for (std::uint64_t id = 1; id <= run.world().size(); ++id)
    for (auto& name : run.world().volumes(id)) there.insert(fmt::format("{} on {}", name, run.world().name(id)));
  for (auto& each : wanted)
    if (!there.contains(each)) out.push_back(fmt::format("volume {} has not been provisioned", each));
  for (auto& each : there)
    if (!wanted.contains(each)) out.push_back(fmt::format("volume {} was left behind", each));
}

void deployments_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().rollouts.deployments; ++n)
    for (auto type : {"deployments.apps", "services"})
      if (auto* c = run.store().history().last(fmt::format("/registry/{}/default/web-{}", type, n)); !c || !c->value)
        out.push_back(fmt::format("{} web-{} does not exist", type, n));
  for (const appsv1::deployment deployment : run.store().objects("deployments.apps"))
    if (auto reason = live::pending_reason(deployment); !reason.empty()) out.push_back(std::move(reason));
  for (const corev1::namespace_ ns : run.store().objects("namespaces"))
    if (ns.name().starts_with("churn-")) out.push_back(fmt::format("namespace {} has not been deleted", ns.name()));
  for (const corev1::pod pod : run.store().objects("pods"))
    if (auto reason = live::pending_reason(pod); !reason.empty()) out.push_back(std::move(reason));
}

std::set<text::ip_address> addresses_of(const run_context& run, std::uint32_t deployment) {
  std::set<text::ip_address> out;
  for (const corev1::pod pod : run.store().objects("pods"))
    if (pod.labels()["app"] == fmt::format("web-{}", deployment))
      if (auto ip = policies::services::parse_address(pod.status().pod_ip())) out.insert(*ip);
  return out;
}

/// What each worker's proxy and DNS have made of the services.
void networks_waiting(const run_context& run, std::vector<std::string>& out) {
  auto services = run.store().objects("services");
  for (std::uint64_t id = 1; id <= run.world().size(); ++id) {
    auto* h = run.world().at(id);
    if (!h) continue;
    const auto running = h->applied().components;
    auto& known = h->services();
    std::size_t named = 0;
    if (known.names)
      for (auto& [space, all] : known.names->services) named += all.size();
    if (running.has(policies::cluster::component::dns) && named != services.size())
      out.push_back(
          fmt::format("the DNS server of {} has records for {} of {} Services", h->name(), named, services.size()));
    if (!running.has(policies::cluster::component::proxy)) continue;
    for (std::uint32_t n = 0; n < run.load().rollouts.deployments; ++n) {
      auto* web = run.store().stored("deployments.apps", run_context::app_name(n));
      if (!web) continue;
      auto wanted = appsv1::deployment(web).spec().replicas().value_or(0);
      // Every service has a port of its own.
      auto rule = std::find_if(known.rules.begin(), known.rules.end(),
                               [&](auto& r) { return r.first.port == service_port(n); });
      auto has = rule == known.rules.end() ? 0 : static_cast<std::int64_t>(rule->second.endpoints.size());
      if (has != wanted)
        out.push_back(fmt::format("the proxy of {} routes web-{} to {} of {} pods", h->name(), n, has, wanted));
      else if (has > 0 && !leads_to(rule->second, addresses_of(run, n)))
        out.push_back(fmt::format("the proxy of {} routes web-{} to addresses that are not its pods", h->name(), n));
    }
  }
}

} // namespace

/// Reading all objects costs, and is of use only after a change.
std::string simulated_run::objects_waiting() const {
  auto& [length, text] = objects_waited_;
  if (length == run_.store().history().all().size() && length > 0) return text;
  std::vector<std::string> all;
  nodes_waiting(run_, admin_.records(), all);
  deployments_waiting(run_, all);
  sets_waiting(run_, all);
  volumes_waiting(run_, all);
  daemons_waiting(run_, all);
  types_waiting(run_, all);
  autoscalers_waiting(run_, all);
  jobs_waiting(run_, all);
  checks_.guards_waiting(all);
  text = run_context::summary(std::move(all));
  length = run_.store().history().all().size();
  return text;
}

std::string simulated_run::waiting() const {
  std::vector<std::string> all;
  members_.members_waiting(all);
  if (auto voters = admin_.voters_waiting(); !voters.empty()) all.push_back(std::move(voters));
  if (auto objects = objects_waiting(); !objects.empty()) all.push_back(std::move(objects));
  run_.clients_waiting(all);
  maintenance_.waiting(all);
  if (all.empty()) admin_.placements_waiting(all);
  if (all.empty()) networks_waiting(run_, all);
  return run_context::summary(std::move(all));
}

} // namespace troupe::tools::chaos
