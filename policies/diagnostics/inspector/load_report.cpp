#include "policies/diagnostics/inspector/load_report.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <map>

namespace troupe::policies::inspection {

namespace {

/// Unlike `short_line`, this keeps the whole name of a ServiceAccount or a pod.
std::string single_line(std::string_view input) { return text::backslash_escape(input, "\n\t"); }

std::string percent_cell(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? "-" : fmt::format("{:.0f}%", 100 * static_cast<double>(part) / static_cast<double>(whole));
}

/// The servers' windows differ, so all counts are scaled to this time.
constexpr double scaled_seconds = 1000;

std::uint64_t scaled_count(std::uint64_t count, const api_load& server) {
  constexpr double count_max = 1e15; // The numbers of another node must not overflow the sums.
  const auto factor = scaled_seconds * 1e9 / static_cast<double>(server.window_ns);
  return static_cast<std::uint64_t>(std::min(static_cast<double>(count) * factor, count_max));
}

request_load scaled_load(const request_load& load, const api_load& server) {
  return {scaled_count(load.requests, server), scaled_count(load.duration_ns, server)};
}

double request_rate(const request_load& scaled) { return static_cast<double>(scaled.requests) / scaled_seconds; }

api_load cluster_api_load(const node_results<load_report>& nodes) {
  api_load out;
  std::map<std::string, client_load> by_user;
  for (const auto& node : nodes) {
    const auto& server = node.report.requests;
    if (server.window_ns == 0) continue;
    out.total.add(scaled_load(server.total, server));
    for (auto client : server.clients) {
      client.load = scaled_load(client.load, server);
      client.failed = scaled_count(client.failed, server);
      for (auto& operation : client.operations)
        operation.load = scaled_load(operation.load, server);
      by_user.try_emplace(client.user, client_load{.user = client.user}).first->second.add(client);
    }
  }
  for (auto& [user, client] : by_user)
    out.clients.push_back(std::move(client));
  std::ranges::stable_sort(out.clients, std::greater(), [](const client_load& each) { return each.load.weight(); });
  return out;
}

std::string main_operation_cell(const client_load& client) {
  const auto heaviest = std::ranges::max_element(client.operations, {}, [](auto& each) { return each.load.weight(); });
  return heaviest == client.operations.end() ? "-" : short_line(heaviest->verb + " " + heaviest->resource);
}

std::string pod_label(std::string_view object) {
  text::take_until(object, '/');
  return "pod " + single_line(object);
}

struct ranked_line {
  double rank = 0;
  std::string line;
};
/// By kind of finding
using ranked_lines = std::map<std::string, std::vector<ranked_line>>;

void add_pressure_lines(const node_result<load_report>& node, ranked_lines& lines) {
  const auto pressure = node.report.pressure.value_or(host_pressure());
  const auto add = [&](const char* resource, double percent, double percent_min, std::string_view more) {
    if (percent < percent_min) return;
    lines[resource].push_back(
        {percent, fmt::format("PRESSURE on {}: processes waited for {} in {:.0f}% of the last 10s{}", node.name,
                              resource, percent, more)});
  };
  const auto& cpu = node.report.cpu;
  constexpr std::uint64_t notable_milli_cores = 250;
  const auto busiest = fmt::format("; the busiest is {} with {:.1f} cores", pod_label(cpu.busiest_pod),
                                   static_cast<double>(cpu.busiest_milli_cores) / 1000);
  add("CPU", pressure.cpu, 25, cpu.busiest_milli_cores < notable_milli_cores ? "" : busiest);
  add("memory", pressure.memory, 10, "");
  add("disk I/O", pressure.io, 25, "");
}

void add_pod_lines(const node_result<load_report>& node, ranked_lines& lines) {
  for (const auto& each : node.report.pods.delays)
    lines[each.source.step].push_back(
        {static_cast<double>(each.duration_ns),
         fmt::format("SLOW {} of {} on {}: {} {}; {}", short_line(each.source.step), pod_label(each.source.pod),
                     node.name, each.running ? "unfinished after" : "took", short_duration(each.duration_ns),
                     single_line(each.source.detail))});
  for (const auto& each : node.report.cpu.throttled)
    lines["throttling"].push_back(
        {static_cast<double>(each.percent),
         fmt::format("THROTTLED {} on {}: at its CPU limit in {}% of recent periods; {}", pod_label(each.pod),
                     node.name, each.percent, single_line(each.detail))});
}

/// Each kind has its own limit, so that a frequent one cannot hide the others.
std::string worst_lines(ranked_lines lines, std::uint64_t omitted) {
  constexpr std::size_t lines_per_kind = 3;
  std::string out;
  for (auto& [kind, found] : lines) {
    std::ranges::stable_sort(found, std::greater(), &ranked_line::rank);
    omitted += found.size() - std::min(found.size(), lines_per_kind);
    found.resize(std::min(found.size(), lines_per_kind));
    for (const auto& each : found)
      out += each.line + "\n";
  }
  return omitted == 0 ? out : fmt::format("{}... and {} more\n", out, omitted);
}

std::string unchecked_load_text(const node_results<load_report>& nodes) {
  std::map<std::string, std::vector<std::string>> nodes_by_gap;
  for (const auto& node : nodes) {
    if (!node.error.empty())
      nodes_by_gap["clients, pods and pressure (" + short_line(node.error) + ")"].push_back(node.name);
    else if (!node.report.pressure)
      nodes_by_gap["pressure (the kernel has no /proc/pressure)"].push_back(node.name);
    if (!node.report.cpu_error.empty())
      nodes_by_gap["CPU limits (" + short_line(node.report.cpu_error) + ")"].push_back(node.name);
  }
  std::string out;
  for (const auto& [gap, names] : nodes_by_gap)
    out += fmt::format("Not checked on {}: {}\n", names.size() == 1 ? names[0] : fmt::format("{} nodes", names.size()),
                       gap);
  return out;
}

/// No actor blocks while a container runs or a pod is unready.
bool occupies_thread(const pod_delay& delay) {
  const auto& step = delay.source.step;
  return step != pod_steps::init && step != pod_steps::startup && step != pod_steps::readiness;
}

} // namespace

std::string api_clients_text(const node_results<load_report>& nodes, std::size_t clients_max) {
  // This is the weight of five quick requests per second. An idle cluster has no such client.
  constexpr auto notable = static_cast<std::uint64_t>(5e6 * scaled_seconds);
  const auto all = cluster_api_load(nodes);
  if (all.total.requests == 0) return {};
  cells table{{"API CLIENT", "REQ/S", "SHARE", "TIME", "FAILED", "MOSTLY"}};
  for (const auto& client : all.clients) {
    if (table.size() > clients_max || (table.size() > 1 && client.load.weight() < notable)) break;
    table.push_back({client.user.empty() ? "(unauthenticated)" : single_line(client.user),
                     fmt::format("{:.1f}", request_rate(client.load)),
                     percent_cell(client.load.requests, all.total.requests),
                     percent_cell(client.load.duration_ns, all.total.duration_ns),
                     percent_cell(client.failed, client.load.requests), main_operation_cell(client)});
  }
  return fmt::format("\nLast 15-30s: {:.1f} API requests/s. SHARE is of their number, TIME of their duration.\n{}",
                     request_rate(all.total), rendered(table));
}

std::string workload_findings_text(const node_results<load_report>& nodes) {
  ranked_lines hosts, pods;
  std::uint64_t omitted = 0;
  for (const auto& node : nodes) {
    add_pressure_lines(node, hosts);
    add_pod_lines(node, pods);
    omitted += node.report.pods.omitted + node.report.cpu.omitted;
  }
  return worst_lines(std::move(hosts), 0) + worst_lines(std::move(pods), omitted) + unchecked_load_text(nodes);
}

std::vector<actor_row> without_waiting_actors(std::vector<actor_row> rows, const node_results<load_report>& nodes) {
  constexpr std::uint64_t report_age_ns = 5'000'000'000;
  std::map<std::uint64_t, std::uint64_t> longest_ns;
  for (const auto& node : nodes)
    for (const auto& each : node.report.pods.delays)
      if (occupies_thread(each)) longest_ns[node.node] = std::max(longest_ns[node.node], each.duration_ns);
  std::erase_if(rows, [&](const actor_row& row) {
    const bool is_worker = row.actor.name == "runtime_worker" || row.actor.name == "prober_worker";
    const auto step_ns = longest_ns[row.node];
    // Percentiles can be up to 50% too high, and a live view has older reports than rows.
    return is_worker && step_ns > 0 && row.delay_ns() <= step_ns + (step_ns / 2) + report_age_ns;
  });
  return rows;
}

} // namespace troupe::policies::inspection
