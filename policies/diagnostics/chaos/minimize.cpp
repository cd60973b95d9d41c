#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/diagnostics/chaos/reduce.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

namespace json = api::json;

namespace {

std::string duration(std::uint64_t ms) { return fmt::format("{}ms", ms); }

json::object document_of(const fault& f, const shape& nodes) {
  json::object out{{"at", duration(f.at_ms)}, {"for", duration(f.for_ms)}, {"fault", text(f.what)}};
  bool pair = f.what == fault_kind::cut || f.what == fault_kind::one_way || f.what == fault_kind::move_component ||
              (f.what == fault_kind::loss && f.other > 0);
  if (f.what == fault_kind::split) {
    json::array side;
    for (auto n : f.side) side.emplace_back(node_name(n, nodes));
    out["side"] = std::move(side);
  } else if (f.what != fault_kind::slow) {
    out["node"] = node_name(f.node, nodes);
  }
  if (pair) out["other"] = node_name(f.other, nodes);
  if (!f.actor.empty()) out["actor"] = f.actor;
  if (f.component) out["component"] = cluster::info_of(*f.component).name;
  if (f.percent > 0) out["by"] = fmt::format("{}%", f.percent);
  if (f.amount_ms != 0)
    out["by"] = (f.amount_ms < 0 ? "-" : "") + duration(static_cast<std::uint64_t>(std::abs(f.amount_ms)));
  return out;
}

void add_periodic_loads(const workload& load, json::object& out) {
  const auto add = [&out](std::string_view name, const periodic_load& part, std::string_view count = {}) {
    if (part.every_ms == 0) return;
    auto& fields = out[name].emplace_object();
    fields["every"] = duration(part.every_ms);
    if (!count.empty()) fields[count] = part.objects;
  };
  add("guards", load.guards);
  add("bursts", load.bursts, "objects");
  add("competingPods", load.competing_pods, "pods");
  add("oneShotJobs", load.one_shot_jobs);
  add("revocations", load.revocations);
  add("unusualValues", load.unusual_values);
  add("secrets", load.secrets);
  add("rotations", load.rotations);
  add("settingChanges", load.setting_changes);
}

} // namespace

scenario minimize(const scenario& s, std::uint64_t seed, const std::function<bool(const scenario&)>& fails,
                  std::uint32_t tries_max) {
  auto best = s;
  best.schedule = plan_faults(s, seed);
  best.random = {};
  auto attempt = [&](scenario next) {
    if (tries_max == 0) return false;
    --tries_max;
    if (!fails(next)) return false;
    best = std::move(next);
    return true;
  };
  best.schedule = reduce(best.schedule, [&](const std::vector<fault>& rest) {
    auto next = best;
    next.schedule = rest;
    return attempt(std::move(next));
  });
  std::uint64_t last = 0;
  for (auto& f : best.schedule) last = std::max(last, f.at_ms + f.for_ms);
  if (last < best.run_ms) {
    auto next = best;
    next.run_ms = last;
    attempt(std::move(next));
  }
  return best;
}

json::object document_of(const scenario& s) {
  auto& load = s.load;
  json::object work, faults;
  if (load.registers.clients > 0)
    work["registers"] = {{"keys", load.registers.keys},
                         {"clients", load.registers.clients},
                         {"every", duration(load.registers.every_ms)}};
  if (load.rollouts.deployments > 0)
    work["rollouts"] = {{"deployments", load.rollouts.deployments},
                        {"replicas", load.rollouts.replicas},
                        {"every", duration(load.rollouts.every_ms)}};
  if (load.identities.sets > 0)
    work["statefulSets"] = {{"sets", load.identities.sets},
                            {"replicas", load.identities.replicas},
                            {"claims", load.identities.claims},
                            {"every", duration(load.identities.every_ms)}};
  if (load.daemons.sets > 0)
    work["daemonSets"] = {{"sets", load.daemons.sets}, {"every", duration(load.daemons.every_ms)}};
  if (load.types.every_ms > 0)
    work["types"] = {{"every", duration(load.types.every_ms)}, {"objects", load.types.objects}};
  if (load.autoscalers.sets > 0)
    work["autoscalers"] = {{"sets", load.autoscalers.sets}, {"every", duration(load.autoscalers.every_ms)}};
  if (load.jobs.every_ms > 0)
    work["jobs"] = {{"every", duration(load.jobs.every_ms)}, {"jobs", load.jobs.jobs}, {"pods", load.jobs.pods}};
  if (load.namespaces.every_ms > 0)
    work["namespaces"] = {{"every", duration(load.namespaces.every_ms)}, {"objects", load.namespaces.objects}};
  if (load.watches.clients > 0)
    work["watches"] = {{"clients", load.watches.clients}, {"every", duration(load.watches.every_ms)}};
  if (load.strangers.pods > 0) work["strangers"] = {{"pods", load.strangers.pods}};
  if (load.owner.every_ms > 0) work["owner"] = {{"every", duration(load.owner.every_ms)}, {"most", load.owner.most}};
  if (load.handwritten.sets > 0) work["handwritten"] = {{"sets", load.handwritten.sets}};
  if (load.steady.deployments > 0)
    work["steady"] = {{"deployments", load.steady.deployments}, {"replicas", load.steady.replicas}};
  add_periodic_loads(load, work);
  if (!s.schedule.empty()) {
    json::array all;
    for (auto& f : s.schedule) all.emplace_back(document_of(f, s.cluster));
    faults["schedule"] = std::move(all);
  }
  if (s.random.every_ms > 0) {
    json::object kinds;
    for (auto& [kind, weight] : s.random.weights) kinds[text(kind)] = weight;
    faults["random"] = {{"every", duration(s.random.every_ms)},
                        {"shortest", duration(s.random.for_min_ms)},
                        {"longest", duration(s.random.for_max_ms)},
                        {"controlPlanePercent", s.random.control_plane_percent},
                        {"kinds", std::move(kinds)}};
    if (s.random.near_timeouts) faults["random"].as_object()["durations"] = "timeouts";
  }
  json::object nodes{{"controlPlane", s.cluster.control_plane}, {"workers", s.cluster.workers}};
  if (s.cluster.pods != pod_kind::hollow) nodes["runtime"] = text(s.cluster.pods);
  if (s.cluster.random_placement) nodes["placement"] = "random";
  if (s.cluster.shards > 1) nodes["shards"] = s.cluster.shards;
  if (s.cluster.tiny_limits) nodes["limits"] = "tiny";
  json::object out{{"name", s.name},
                   {"description", s.description},
                   {"cluster", std::move(nodes)},
                   {"run", duration(s.run_ms)},
                   {"ready", duration(s.ready_ms)},
                   {"converge", duration(s.converge_ms)},
                   {"workload", std::move(work)},
                   {"faults", std::move(faults)}};
  if (!s.checks.empty()) out["checks"] = json::array(s.checks.begin(), s.checks.end());
  return out;
}

} // namespace troupe::policies::chaos
