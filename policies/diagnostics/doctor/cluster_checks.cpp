#include "policies/diagnostics/doctor/cluster_checks.hpp"
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/diagnostics/doctor/host_checks.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include "policies/framework/components.hpp"
#include "policies/framework/health/conditions.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <map>
#include <set>
#include <tuple>

namespace troupe::policies::doctor {

namespace {

std::string health_headline(const health::listed_problem& found) {
  constexpr std::string_view prefix = "nodes/";
  const auto host = found.subject.starts_with(prefix) ? found.subject.substr(prefix.size()) : found.node;
  if (host == found.node)
    return fmt::format("Node {} {} {}", host, found.ongoing ? "reports" : "recently reported", found.reason);
  return fmt::format("Node {} {} {} (reported by {})", host, found.ongoing ? "has" : "recently had", found.reason,
                     found.node);
}

finding condition_problem(std::string_view node, metav1::condition condition) {
  const auto type = condition.type(), status = condition.status();
  const bool is_outage = type == "Ready" || type == "PodNetworkDegraded" || type.ends_with("Unavailable");
  return finding{"nodes", is_outage ? verdict::failed : verdict::warning,
                 fmt::format("Node {} has {}={} ({})", node, type, status, condition.reason()),
                 fmt::format("Run 'troupe doctor' on that host, and 'troupe inspect why node/{}'.", node),
                 std::string(condition.message())};
}

} // namespace

findings check_store(const api::json::object& inspection) {
  findings links, store;
  std::map<std::string, std::int64_t> slowest_sync_ns;
  std::set<std::pair<std::uint32_t, std::string>> reported; // Hosts without a member relay the status of another.
  for (const auto& member : inspection::members_of(inspection)) {
    // A new store host does not know the other inspectors until it can read the node records.
    if (member.error_code == peer_error::untrusted_caller)
      links.push_back({"links", verdict::warning,
                       fmt::format("Node {} is running, but has not loaded the current list of nodes", member.node),
                       "Wait until it has copied the store. If this lasts, run 'troupe status' on that host."});
    else if (!member.error.empty())
      links.push_back({"links", verdict::failed, fmt::format("Node {} does not respond", member.node),
                       "Start Troupe on that host, and allow its link port (6440/TCP by default) between all nodes.",
                       member.error});
    else if (member.failed)
      store.push_back({"store", verdict::failed,
                       fmt::format("The disk of shard {} has failed on {}", member.shard, member.node),
                       "Check the disk and the kernel log of that host, or replace the node."});
    else if (member.leader.empty())
      store.push_back({"store", verdict::failed, fmt::format("Shard {} has no leader on {}", member.shard, member.node),
                       "Start a majority of the control-plane nodes; see 'troupe store members'."});
    for (const auto& node : member.missing)
      if (reported.emplace(member.shard, node).second)
        store.push_back({"store", verdict::failed,
                         fmt::format("Shard {} has no working replica on {}", member.shard, node),
                         "Start Troupe on that host. If it is running, see 'troupe inspect problems'."});
    if (member.syncs.count > 0)
      slowest_sync_ns[member.node] = std::max(slowest_sync_ns[member.node], member.syncs.p99_ns);
  }
  const auto& nodes = api::list_at(inspection, {"nodes"});
  auto out = or_passed(std::move(links), "links", fmt::format("{0} of {0} nodes respond", nodes.size()));
  if (std::ranges::all_of(nodes, [](const auto& node) { return api::list_at(node, {"shards"}).empty(); }))
    store.push_back({"store", verdict::failed, "No store member responds", "Start the control-plane nodes."});
  append(out, or_passed(std::move(store), "store", "Every store member responds and has a leader"));
  for (const auto& [node, ns] : slowest_sync_ns)
    out.push_back(check_sync_latency("the store of " + node, api::duration(ns / 1000)));
  return out;
}

findings check_health(const inspection::health_report& report) {
  findings out;
  for (const auto& each : report.problems)
    out.push_back({"health", each.ongoing && !each.warning ? verdict::failed : verdict::warning, health_headline(each),
                   each.fix, inspection::problem_message(each)});
  for (const auto& [node, error] : report.unchecked)
    out.push_back({"health", verdict::skipped, "Cannot read the health problems of " + node,
                   "Run 'troupe status' as root on the host.", error});
  return or_passed(std::move(out), "health", fmt::format("{0} of {0} nodes report no problems", report.checked));
}

findings check_conditions(const api::json::array& nodes) {
  findings out;
  for (const auto& node : nodes) {
    const auto name = api::string_at(node, {"metadata", "name"});
    const auto& conditions = api::list_at(node, {"status", "conditions"});
    if (std::ranges::none_of(conditions, [](const auto& each) { return api::string_at(each, {"type"}) == "Ready"; }))
      out.push_back({"nodes", verdict::failed, fmt::format("Node {} has not reported its status", name),
                     "Start the kubelet of that node, or delete the Node."});
    if (const auto* object = node.if_object())
      for (const auto condition : health::failing_node_conditions(*object))
        out.push_back(condition_problem(name, condition));
  }
  return or_passed(std::move(out), "nodes",
                   fmt::format("{0} of {0} Nodes are Ready and report no problems", nodes.size()));
}

findings check_workloads(const api::json::object& scan) {
  findings out;
  for (const auto& each : api::list_at(scan, {"problems"})) {
    const auto object = api::string_at(each, {"object"}), ns = api::string_at(each, {"namespace"});
    // The checks "health" and "nodes" list these.
    if (object == "cluster" || object.starts_with("node/") ||
        api::string_at(each, {"evidence", "source"}).starts_with(inspection::health_report_source))
      continue;
    out.push_back({"workloads", verdict::warning,
                   fmt::format("{}{}{} has a problem", object, ns.empty() ? "" : " in the namespace ", ns),
                   fmt::format("Run 'troupe inspect why {}{}'.", ns.empty() ? "-A" : "-n ", ns),
                   fmt::format("{}: {}", api::string_at(each, {"reason"}), api::string_at(each, {"message"}))});
  }
  return or_passed(std::move(out), "workloads", "No workload or Service has a problem of its own");
}

findings check_volumes(const api::json::array& items, const api::json::array& nodes) {
  std::map<std::string_view, bool> is_hollow;
  for (const auto& node : nodes)
    is_hollow[api::string_at(node, {"metadata", "name"})] =
        api::find(node, {"metadata", "labels", "troupe.dev/hollow"}) != nullptr;
  findings out;
  // All volumes of an unreachable node have the same error, so they share one finding.
  std::map<std::pair<std::string_view, std::string_view>, std::vector<std::string>> unchecked;
  for (const auto& item : items) {
    const auto node = api::string_at(item, {"node"}), error = api::string_at(item, {"error"});
    const auto subject = fmt::format("volume {} (PVC {}) on {}", api::string_at(item, {"volume"}),
                                     api::string_at(item, {"claim"}, "none"), node);
    if (api::bool_at(item, {"missing"}))
      out.push_back({"volumes", verdict::failed, fmt::format("The directory of {} is missing", subject),
                     "Mount its disk. If the data is lost, run 'troupe volume restore', or delete the volume."});
    else if (!is_hollow.contains(node))
      out.push_back({"volumes", verdict::failed, fmt::format("The Node of {} does not exist", subject),
                     "Join that host again, run 'troupe volume restore', or delete the volume."});
    else if (!error.empty() && !is_hollow.at(node))
      unchecked[{node, error}].push_back(subject);
  }
  for (const auto& [key, volumes] : unchecked) {
    const auto subject =
        volumes.size() == 1 ? volumes.front() : fmt::format("{} volumes on {}", volumes.size(), key.first);
    out.push_back({"volumes", verdict::skipped, "Cannot check " + subject,
                   "Correct this error on that host, and run 'troupe doctor' again.", std::string(key.second)});
  }
  return or_passed(std::move(out), "volumes", "No local volume has lost its directory");
}

findings check_versions(const api::json::array& members) {
  std::set<std::string_view> versions;
  for (const auto& member : members)
    versions.insert(api::string_at(member, {"program"}));
  const auto message = "The nodes run Troupe " + text::join(versions, " and ");
  if (versions.size() <= 1) return {{"versions", verdict::passed, message}};
  return {{"versions", verdict::warning, message, "Finish the upgrade; 'troupe node list' shows each version."}};
}

findings check_clocks(const std::vector<clock_reading>& readings) {
  using namespace std::chrono_literals;
  constexpr auto tolerance = 5s;
  constexpr auto join_limit = 4min; // With a larger offset, new certificates and tokens are not yet valid.
  findings out;
  std::vector<std::pair<api::duration, std::string>> offsets;
  for (const auto& each : readings) {
    const auto round_trip = each.received - each.sent;
    if (each.time && round_trip <= tolerance)
      offsets.emplace_back(*each.time - (each.sent + round_trip / 2), each.node);
    else
      out.push_back({"clocks", verdict::skipped, fmt::format("Cannot read the clock of {}", each.node),
                     "Run 'troupe doctor' on that host.", each.time ? "the response was too slow" : each.error});
  }
  std::ranges::sort(offsets);
  for (const auto& [offset, node] : offsets) {
    const auto& [median, median_node] = offsets[offsets.size() / 2];
    if (const auto skew = std::chrono::abs(offset - median); skew > tolerance)
      out.push_back({"clocks", skew > join_limit ? verdict::failed : verdict::warning,
                     fmt::format("The clock of {} is {} {} that of {}", node, api::human_duration(skew),
                                 offset < median ? "behind" : "ahead of", median_node),
                     "Synchronize the clocks of all nodes with NTP."});
  }
  return or_passed(std::move(out), "clocks", "The clock of every node is within 5 seconds of the median");
}

namespace {

verdict backup_row_verdict(const api::json::value& row) {
  const auto state = api::string_at(row, {"state"});
  if (state == "Stale" || state == "Damaged" || state == "Unknown") return verdict::failed;
  return api::string_at(row, {"message"}).empty() ? verdict::passed : verdict::warning;
}

std::string backup_row_subject(const api::json::value& row) {
  if (api::string_at(row, {"kind"}) == "Cluster") return "Cluster";
  return fmt::format("PVC {}/{}", api::string_at(row, {"namespace"}), api::string_at(row, {"name"}));
}

std::string backup_row_summary(const api::json::value& row) {
  const auto state = api::string_at(row, {"state"});
  if (api::string_at(row, {"lastBackup"}).empty()) return std::string(state);
  const std::chrono::seconds age(api::int_at(row, {"ageSeconds"}));
  return fmt::format("{} (last backup {}, {}, survives: {})", state,
                     age.count() < 0 ? std::string("in the future") : api::human_duration(age) + " ago",
                     api::string_at(row, {"verified"}).empty() ? "not verified" : "verified",
                     api::string_at(row, {"survives"}));
}

} // namespace

findings check_backups(const api::json::object& status) {
  const std::string fix = "Follow the advice of 'troupe backup status'.";
  std::map<std::tuple<verdict, std::string, std::string>, std::vector<std::string>> groups;
  for (const auto& row : api::list_at(status, {"items"})) {
    const std::string advice(api::string_at(row, {"message"}));
    groups[std::make_tuple(backup_row_verdict(row), backup_row_summary(row), advice)].push_back(
        backup_row_subject(row));
  }
  findings passed, problems;
  for (const auto& [key, subjects] : groups) {
    const auto& [outcome, summary, advice] = key;
    const auto message = fmt::format("{}: {}", text::join(subjects, ", "), summary);
    // The advice may quote an error, so it goes into the detail, which support bundles omit.
    if (outcome == verdict::passed)
      passed.push_back({"backups", outcome, message});
    else
      problems.push_back({"backups", outcome, message, fix, advice});
  }
  for (const auto& warning : api::strings_at(status, {"warnings"}))
    problems.push_back({"backups", verdict::warning, "The backup status has a warning", fix, warning});
  for (const auto& error : api::strings_at(status, {"errors"}))
    problems.push_back({"backups", verdict::failed, "The backup status has an error", fix, error});
  return problems.empty() ? passed : problems;
}

findings check_components(const api::json::object& placement, const api::json::array& nodes) {
  std::set<std::string_view> registered;
  for (const auto& node : nodes)
    registered.insert(api::string_at(node, {"metadata", "name"}));
  findings out;
  for (const auto& host : api::list_at(placement, {"items"})) {
    const auto name = api::string_at(host, {"name"});
    cluster::component_set missing;
    for (const auto& row : cluster::component_table())
      if (api::has_text(host, {"components"}, row.name) && !api::has_text(host, {"running"}, row.name) &&
          !api::has_text(host, {"disabled"}, row.name) && !api::has_text(placement, {"disabled"}, row.name))
        missing = missing | cluster::component_set{row.id};
    // A release without placement does not report what it runs.
    const bool cannot_report = api::bool_at(host, {"reachable"}) && !api::bool_at(host, {"upgraded"});
    if (!missing.empty() && !cannot_report)
      out.push_back({"components", verdict::failed,
                     fmt::format("Node {} should run {}, but does not report that it does", name, to_text(missing)),
                     "Run 'troupe status' on that host."});
    else if (api::has_text(host, {"components"}, "kubelet") && !registered.contains(name))
      out.push_back({"components", verdict::failed, fmt::format("The kubelet of {} has not registered a Node", name),
                     "Run 'troupe status' on that host."});
  }
  return or_passed(std::move(out), "components", "Every node runs its assigned components");
}

} // namespace troupe::policies::doctor
