#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/diagnostics/chaos/chance.hpp"
#include "policies/diagnostics/chaos/features.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/diagnostics/chaos/reduce.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::chaos {

namespace {

constexpr fault_kind all_kinds[] = {fault_kind::crash,   fault_kind::power, fault_kind::pause, fault_kind::cut,
                                    fault_kind::one_way, fault_kind::isolate, fault_kind::split, fault_kind::slow,
                                    fault_kind::reset,   fault_kind::skew,  fault_kind::slow_disk,
                                    fault_kind::full_disk, fault_kind::failing_sync, fault_kind::bit_rot,
                                    fault_kind::slow_actor, fault_kind::loss,      fault_kind::container_kill};
/// Whoever is worth slowing down, by the kind of node that has it.
constexpr std::string_view control_plane_actors[] = {"store",     "store_transport", "watch_cache", "apiserver",
                                                     "informer",  "controller",      "scheduler",   "links",
                                                     "autopilot", "gateway"},
                           worker_actors[] = {"kubelet", "informer", "links", "gateway", "proxy", "dns"};

fault_kind pick(const fault_mix& mix, pod_kind pods, chance& c) {
  // The last one needs containers.
  const auto kinds = std::size(all_kinds) - (pods == pod_kind::embedded ? 0 : 1);
  if (mix.weights.empty()) return all_kinds[c.below(kinds)];
  std::uint64_t sum = 0;
  for (auto& [kind, weight] : mix.weights) sum += weight;
  auto at = c.below(sum);
  for (auto& [kind, weight] : mix.weights) {
    if (at < weight) return kind;
    at -= weight;
  }
  return mix.weights.begin()->first;
}

constexpr std::uint64_t timeouts_ms[] = {
    500,     // The handover of a Lease
    1'000,   // The shortest Raft election timeout
    1'500,   // The longest one
    2'000,   // A silent link, and a write that waits for a leader
    2'500,   // A silent link, and then the handover of a Lease
    3'000,   // A read from a watch cache, and the write of a Lease
    4'000,   // A read by the API server
    5'000,   // A read from the store, a binding, and a controller's wait for its own write
    10'000,  // The renewal of a Lease, and a write to the store
    15'000,  // A Lease, and a controller's request
    20'000,  // A node's request
    50'000,  // The grace period of a silent node
    300'000, // The toleration of an unreachable node
};

std::uint64_t pick_duration(const fault_mix& mix, chance& c) {
  const auto first = std::ranges::lower_bound(timeouts_ms, mix.for_min_ms),
             end = std::ranges::upper_bound(timeouts_ms, mix.for_max_ms);
  if (!mix.near_timeouts || first >= end) return c.between(mix.for_min_ms, mix.for_max_ms);
  const auto timeout = first[c.below(static_cast<std::uint64_t>(end - first))];
  return std::clamp(c.between(timeout - timeout / 10, timeout + timeout / 10), mix.for_min_ms, mix.for_max_ms);
}

fault one(const scenario& s, chance& c) {
  const auto masters = s.cluster.control_plane, all = masters + s.cluster.workers;
  fault f;
  f.what = pick(s.random, s.cluster.pods, c);
  f.for_ms = pick_duration(s.random, c);
  bool master = s.cluster.workers == 0 || c.percent(s.random.control_plane_percent);
  f.node = master ? c.between(1, masters) : c.between(masters + 1, all);
  // Workers meet masters only.
  f.other = c.between(1, masters);
  if (f.other == f.node) f.other = f.node % all + 1;
  if (f.what == fault_kind::split) {
    f.side.insert(f.node);
    for (std::uint64_t n = 1; n <= all; ++n)
      if (c.percent(40)) f.side.insert(n);
  }
  if (needs_store(f.what) || f.what == fault_kind::full_disk) f.node = c.between(1, masters);
  if (f.what == fault_kind::slow_link) f.amount_ms = static_cast<std::int64_t>(c.between(50, 900));
  if (f.what == fault_kind::restart_loop) f.amount_ms = static_cast<std::int64_t>(c.between(100, 5'000));
  if (f.what == fault_kind::slow_disk) f.amount_ms = static_cast<std::int64_t>(c.between(20, 2'000));
  if (f.what == fault_kind::slow_actor) {
    f.amount_ms = static_cast<std::int64_t>(c.between(5, 500));
    f.actor = f.node <= masters ? control_plane_actors[c.below(std::size(control_plane_actors))]
                                : worker_actors[c.below(std::size(worker_actors))];
  }
  if (f.what == fault_kind::slow) f.amount_ms = static_cast<std::int64_t>(c.between(20, 400));
  if (f.what == fault_kind::loss) {
    f.percent = static_cast<std::uint32_t>(c.between(1, 40));
    f.other = 0; // All ways of the node.
  }
  if (f.what == fault_kind::skew) f.amount_ms = static_cast<std::int64_t>(c.below(120'000)) - 60'000;
  return f;
}

} // namespace

std::vector<fault> plan_faults(const scenario& s, std::uint64_t seed) {
  auto out = s.schedule;
  chance c(seed ^ 0xfa017);
  if (s.random.every_ms > 0)
    for (std::uint64_t at = c.below(s.random.every_ms * 2); at < s.run_ms; at += 1 + c.below(s.random.every_ms * 2)) {
      auto f = one(s, c);
      f.at_ms = at;
      out.push_back(std::move(f));
    }
  for (auto& f : out) f.for_ms = f.at_ms >= s.run_ms ? 0 : std::min(f.for_ms, s.run_ms - f.at_ms);
  std::stable_sort(out.begin(), out.end(), [](auto& a, auto& b) { return a.at_ms < b.at_ms; });
  auto expected = initial_layout(s.cluster, seed);
  for (auto& f : out) {
    if (!changes_placement(f.what)) continue;
    if (!f.component) choose_change(f, expected, c);
    f.for_ms = 0;
    apply_change(f, expected);
  }
  return out;
}

std::string node_name(std::uint64_t node, const shape& nodes) {
  return fmt::format("{}{}", node <= nodes.control_plane ? "master" : "worker", node);
}

std::string describe(const fault& f, const shape& nodes) {
  return describe(f, [&](std::uint64_t node) { return node_name(node, nodes); });
}

std::string describe(const fault& f, const std::function<std::string(std::uint64_t)>& name) {
  if (f.what == fault_kind::move_resource)
    return fmt::format("at {} ms: {} {} to shard {}", f.at_ms, text(f.what), f.resource, f.shard);
  if (f.component) {
    const auto source = f.what == fault_kind::move_component ? " from " + name(f.other) + " to" : std::string(" on");
    return fmt::format("at {} ms: {} {}{} {}", f.at_ms, text(f.what), cluster::info_of(*f.component).name, source,
                       name(f.node));
  }
  auto out = fmt::format("at {} ms for {} ms: {}", f.at_ms, f.for_ms, text(f.what));
  switch (f.what) {
    case fault_kind::cut:
    case fault_kind::one_way: return out + fmt::format(" {} {}", name(f.node), name(f.other));
    case fault_kind::split: {
      std::vector<std::string> names;
      for (auto n : f.side) names.push_back(name(n));
      return out + fmt::format(" {} from the rest", fmt::join(names, " "));
    }
    case fault_kind::slow: return out + fmt::format(" by {} ms", f.amount_ms);
    case fault_kind::restart_loop: return out + fmt::format(" {} after {} ms", name(f.node), f.amount_ms);
    case fault_kind::skew:
    case fault_kind::slow_link:
    case fault_kind::slow_disk: return out + fmt::format(" {} by {} ms", name(f.node), f.amount_ms);
    case fault_kind::slow_actor:
      return out + fmt::format(" {} of {} by {} ms", f.actor, name(f.node), f.amount_ms);
    case fault_kind::loss:
      return out + fmt::format(" {}{}{} of {}%", name(f.node), f.other > 0 ? " " : "", f.other > 0 ? name(f.other) : "",
                               f.percent);
    default: return out + " " + name(f.node);
  }
}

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
  } else if (f.what == fault_kind::move_resource) {
    out["resource"] = f.resource;
    out["shard"] = f.shard;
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

json::object weights_document(const std::map<fault_kind, std::uint32_t>& weights) {
  json::object out;
  for (const auto& [kind, weight] : weights) out[text(kind)] = weight;
  return out;
}

template <class Enum> json::array names_document(const std::set<Enum>& values) {
  json::array out;
  for (const auto value : values) out.emplace_back(name_of(value));
  return out;
}

json::object faults_document(const scenario& s) {
  json::object out;
  if (!s.schedule.empty()) {
    auto& all = out["schedule"].emplace_array();
    for (auto& f : s.schedule) all.emplace_back(document_of(f, s.cluster));
  }
  if (s.random.every_ms > 0) {
    out["random"] = {{"every", duration(s.random.every_ms)},
                     {"shortest", duration(s.random.for_min_ms)},
                     {"longest", duration(s.random.for_max_ms)},
                     {"controlPlanePercent", s.random.control_plane_percent},
                     {"kinds", weights_document(s.random.weights)}};
    if (s.random.near_timeouts) out["random"].as_object()["durations"] = "timeouts";
  }
  if (s.lasting.for_ms > 0)
    out["lasting"] = {{"for", duration(s.lasting.for_ms)},
                      {"progress", duration(s.lasting.progress_ms)},
                      {"detection", duration(s.lasting.detection_ms)},
                      {"kinds", weights_document(s.lasting.weights)}};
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
  auto best = combine_features(s, seed);
  best.schedule = plan_faults(best, seed);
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
  json::object work;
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
  if (const auto& watched = load.watches.resources; load.watches.clients > 0 && watched != watch_load().resources)
    work["watches"].as_object()["resources"] = json::array(watched.begin(), watched.end());
  if (load.strangers.pods > 0) work["strangers"] = {{"pods", load.strangers.pods}};
  if (load.owner.every_ms > 0) work["owner"] = {{"every", duration(load.owner.every_ms)}, {"most", load.owner.most}};
  if (load.handwritten.sets > 0) work["handwritten"] = {{"sets", load.handwritten.sets}};
  if (load.steady.deployments > 0)
    work["steady"] = {{"deployments", load.steady.deployments}, {"replicas", load.steady.replicas}};
  add_periodic_loads(load, work);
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
                   {"faults", faults_document(s)}};
  if (s.forbids_failovers) out["failovers"] = "forbidden";
  if (!s.features.empty()) out["features"] = names_document(s.features);
  if (!s.checks.empty()) out["checks"] = json::array(s.checks.begin(), s.checks.end());
  return out;
}

} // namespace troupe::policies::chaos
