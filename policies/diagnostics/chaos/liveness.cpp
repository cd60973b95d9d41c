#include "policies/diagnostics/chaos/liveness.hpp"
#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/framework/health/problems/data_disk_full.hpp"
#include "policies/framework/health/problems/disk_slow.hpp"
#include "policies/framework/health/problems/disk_unresponsive.hpp"
#include "policies/framework/health/problems/link_slow.hpp"
#include "policies/framework/health/problems/near_memory_budget.hpp"
#include "policies/framework/health/problems/node_isolated.hpp"
#include "policies/framework/health/problems/node_restarting.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include "policies/framework/health/problems/store_disk_full.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::chaos {

namespace {

/// Any one of a fault's reasons reports it.
const std::map<fault_kind, std::set<std::string>>& reasons_by_fault() {
  static const std::map<fault_kind, std::set<std::string>> table{
      {fault_kind::crash, {health::node_unreachable.reason}},
      {fault_kind::power, {health::node_unreachable.reason}},
      {fault_kind::pause, {health::node_unreachable.reason}},
      {fault_kind::cut, {health::node_unreachable.reason}},
      {fault_kind::one_way, {health::node_unreachable.reason}},
      {fault_kind::isolate, {health::node_unreachable.reason, health::node_isolated.reason}},
      {fault_kind::slow_disk, {health::disk_slow.reason}},
      {fault_kind::full_disk, {health::store_disk_full.reason, health::data_disk_full.reason}},
      {fault_kind::hung_disk, {health::disk_unresponsive.reason}},
      {fault_kind::slow_link, {health::link_slow.reason}},
      {fault_kind::low_memory, {health::near_memory_budget.reason}},
      {fault_kind::restart_loop, {health::node_restarting.reason}}};
  return table;
}

std::string host_named_by(const health::listed_problem& problem) {
  constexpr std::string_view prefix = "nodes/";
  return problem.subject.starts_with(prefix) ? problem.subject.substr(prefix.size()) : problem.node;
}

bool affects_links(fault_kind kind) {
  return kind == fault_kind::cut || kind == fault_kind::one_way || kind == fault_kind::isolate ||
         kind == fault_kind::slow_link;
}

bool survives_without(const cluster_duties& duties, const std::set<std::uint64_t>& faulty) {
  cluster::component_set all, intact;
  for (std::uint64_t node = 1; node <= duties.components.size(); ++node) {
    all = all | duties.components[node - 1];
    if (!faulty.contains(node)) intact = intact | duties.components[node - 1];
  }
  const auto lost = std::ranges::count_if(duties.voters, [&](std::uint64_t node) { return faulty.contains(node); });
  return intact == all && lost * 2 < std::ssize(duties.voters);
}

/// Lists each kind that can affect the host as often as its weight says.
std::vector<fault_kind> weighted_kinds(const lasting_faults& phase, cluster::component_set host) {
  std::vector<fault_kind> out;
  for (const auto& [kind, weight] : phase.weights)
    if (!needs_store(kind) || host.has(cluster::component::store)) out.insert(out.end(), weight, kind);
  return out;
}

std::set<std::uint64_t> choose_faulty(const lasting_faults& phase, const cluster_duties& duties, chance& random) {
  std::set<std::uint64_t> out;
  const auto try_add = [&](std::uint64_t node) {
    if (weighted_kinds(phase, duties.components.at(node - 1)).empty()) return;
    if (out.insert(node).second && !survives_without(duties, out)) out.erase(node);
  };
  if (!duties.leaders.empty() && random.percent(60)) try_add(duties.leaders[random.below(duties.leaders.size())]);
  const std::uint64_t count = duties.components.size(), first = random.below(count);
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto node = ((first + i) % count) + 1;
    if (out.empty() || duties.components[node - 1].has(cluster::component::store) || random.percent(30)) try_add(node);
  }
  return out;
}

} // namespace

std::vector<fault_kind> lasting_kinds() {
  std::vector<fault_kind> out;
  out.reserve(reasons_by_fault().size());
  for (const auto& row : reasons_by_fault())
    out.push_back(row.first);
  return out;
}

std::vector<fault> plan_lasting_faults(const scenario& spec, const cluster_duties& duties, std::uint64_t seed) {
  chance random(seed ^ 0x1a57);
  const auto faulty = choose_faulty(spec.lasting, duties, random);
  std::vector<std::uint64_t> servers;
  for (std::uint64_t node = 1; node <= duties.components.size(); ++node)
    if (!faulty.contains(node) && duties.components[node - 1].has(cluster::component::apiserver))
      servers.push_back(node);
  std::vector<fault> out;
  for (const auto node : faulty) {
    const auto kinds = weighted_kinds(spec.lasting, duties.components[node - 1]);
    auto& next = out.emplace_back();
    next.at_ms = spec.run_ms;
    next.for_ms = spec.lasting.for_ms;
    next.what = kinds[random.below(kinds.size())];
    next.node = node;
    next.other = servers.at(random.below(servers.size()));
    // Shorter delays are ordinary load, and longer ones look like a hung disk or a broken link.
    if (next.what == fault_kind::slow_disk) next.amount_ms = static_cast<std::int64_t>(random.between(500, 2'000));
    if (next.what == fault_kind::slow_link) next.amount_ms = static_cast<std::int64_t>(random.between(500, 700));
    if (next.what == fault_kind::restart_loop) next.amount_ms = static_cast<std::int64_t>(random.between(2'000, 6'000));
  }
  return out;
}

std::string missing_progress(const probe_progress& probe) {
  std::vector<std::string> out;
  out.reserve(probe.pending_requests.size());
  for (const auto& [request, failed] : probe.pending_requests)
    out.push_back(fmt::format("{} did not succeed ({})", request, failed));
  if (!out.empty()) return troupe::text::join(out, "; ");
  if (probe.expects_pod && probe.pod_node.empty())
    out.emplace_back("the pod was not scheduled");
  else if (probe.expects_pod && !probe.pod_runs)
    out.push_back("the pod is not running on " + probe.pod_node);
  else if (probe.expects_pod && !probe.outdated_proxies.empty())
    out.push_back("the Service has no endpoint in the proxy of " + troupe::text::join(probe.outdated_proxies, ", "));
  if (!probe.outdated_dns.empty())
    out.push_back("the Service is not in the DNS of " + troupe::text::join(probe.outdated_dns, ", "));
  return troupe::text::join(out, "; ");
}

std::string missing_report(const fault& lasting, const problem_list& seen, const shape& nodes) {
  const auto& reasons = reasons_by_fault().at(lasting.what);
  const auto host = node_name(lasting.node, nodes);
  for (const auto& problem : seen)
    if (problem.ongoing && reasons.contains(problem.reason) && host_named_by(problem) == host) return {};
  return fmt::format("no problem {} names {}", troupe::text::join(reasons, " or "), host);
}

std::string wrong_blame(const std::vector<fault>& active, const problem_list& seen, const shape& nodes) {
  problem_list wrong;
  for (const auto& problem : seen) {
    const auto has_reason = [&](const auto& row) { return row.second.contains(problem.reason); };
    if (!problem.ongoing || std::ranges::none_of(reasons_by_fault(), has_reason)) continue;
    const bool is_about_link =
        problem.reason == health::node_unreachable.reason || problem.reason == health::link_slow.reason;
    const auto explains = [&](const fault& each) {
      const auto host = node_name(each.node, nodes);
      // A host cannot tell which end of its own link is at fault.
      return host == host_named_by(problem) || (host == problem.node && is_about_link && affects_links(each.what));
    };
    if (std::ranges::none_of(active, explains)) wrong.push_back(problem);
  }
  if (wrong.empty()) return {};
  return fmt::format("a healthy host is blamed: {} ({})", describe_problems(wrong), wrong[0].cause);
}

std::string describe_problems(const problem_list& seen) {
  std::set<std::string> out;
  for (const auto& problem : seen)
    if (problem.ongoing)
      out.insert(fmt::format("{} reports {}{}{}", problem.node, problem.reason, problem.subject.empty() ? "" : " for ",
                             problem.subject));
  return out.empty() ? "none" : troupe::text::join(out, ", ");
}

std::string failover_between(const leaderships& before, const leaderships& after) {
  for (const auto& [name, was] : before)
    if (const auto now = after.find(name); now != after.end() && !was.first.empty() && now->second != was)
      return fmt::format("the leader of {} changed from \"{}\" in term {} to \"{}\" in term {}", name, was.first,
                         was.second, now->second.first, now->second.second);
  return {};
}

} // namespace troupe::policies::chaos
