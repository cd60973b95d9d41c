#include "net/http/target.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/checks.hpp"
#include "policies/diagnostics/why/connection.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/health_rules.hpp"
#include "policies/diagnostics/why/scan.hpp"
#include "policies/text/strings.hpp"
#include "tools/inspect/api_reader.hpp"
#include "tools/inspect/problems.hpp"
#include "tools/options/output.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;

constexpr int problem_found = 3; ///< The exit status with --exit-code
constexpr std::size_t log_lines_max = 10;
constexpr std::size_t logs_max = 20; ///< In one scan

api::time_point now() { return std::chrono::time_point_cast<api::duration>(std::chrono::system_clock::now()); }

/// Returns the last lines of the log that belongs to the reason. There are none if it cannot be read.
std::vector<std::string> log_of(api_client& cluster, const inspection::reason& cause) {
  std::vector<std::string> lines;
  if (!cause.log) return lines;
  const auto path =
      fmt::format("/api/v1/namespaces/{}/pods/{}/log?container={}&previous={}&tailLines={}&limitBytes=65536", cause.ns,
                  cause.object.substr(cause.object.find('/') + 1), net::http::percent_encode(cause.log->container),
                  cause.log->previous, log_lines_max);
  const auto response = cluster.send("GET", path, {});
  if (!response || response->status != 200) return lines;
  for (const auto line : text::split(text::trim(response->body, "\r\n"), '\n'))
    if (!line.empty()) lines.push_back(policies::kubectl::printable(line));
  return lines;
}

json::object cause_document(const inspection::reason& cause, const std::vector<std::string>& log) {
  auto out = document(cause);
  if (!log.empty()) out["log"] = json::array(log.begin(), log.end());
  return out;
}

void print_cause(const inspection::reason& cause, const std::vector<std::string>& log) {
  fmt::print("Cause: {}: {}: {}\n", cause.object, cause.code, cause.text);
  for (const auto& line : log)
    fmt::print("{:7}{}\n", &line == &log.front() ? "Log:" : "", line);
  if (const auto fix = advice_for(cause).fix; !fix.empty()) fmt::print("Fix:   {}\n", fix);
}

void warn_unreadable(const std::set<std::string>& resources) {
  if (!resources.empty())
    fmt::print(stderr, "The result is incomplete, because these could not be read: {}\n", text::join(resources, ", "));
}

/// Prints the cause and all reasons, or `otherwise` if there are none. Returns the exit status.
int report(api_reader& cluster, const inspect_settings& s, const std::vector<inspection::reason>& reasons,
           const std::string& otherwise) {
  const auto* cause = root_cause(reasons);
  const auto log = cause ? log_of(cluster.client(), *cause) : std::vector<std::string>();
  if (s.where.format != "table") {
    std::vector<json::object> out;
    for (const auto& each : reasons) {
      out.push_back(&each == cause ? cause_document(each, log) : document(each));
      out.back()["rootCause"] = &each == cause;
    }
    print_documents(out, s.where.format);
  } else if (reasons.empty()) {
    fmt::print("{}", otherwise);
  } else {
    if (cause) print_cause(*cause, log);
    inspection::cells rows{{"OBJECT", "REASON", "MESSAGE"}};
    for (const auto& each : reasons)
      rows.push_back({each.object, each.code, each.text});
    fmt::print("{}{}", cause ? "\n" : "", inspection::rendered(rows));
  }
  return cause && s.exit_code ? problem_found : 0;
}

/// Reads the health problems, and warns about everything that could not be read.
inspection::health_report read_health(api_reader& cluster, std::set<std::string> unreadable) {
  auto health = cluster_health(cluster.client());
  unreadable.merge(inspection::unreadable_health(health));
  warn_unreadable(unreadable);
  if (!health.problems.empty())
    fmt::print(stderr, "The nodes report health problems or incidents; 'troupe inspect problems' lists all {}.\n",
               health.problems.size());
  return health;
}

int explain_object(api_reader& cluster, const inspect_settings& s) {
  const auto target = cluster.find_target(s.object);
  const auto e = cluster.require([&](auto& notes) { return gather(target, cluster.ns(), notes); });
  auto reasons = why(e, now());
  add_health_reasons(reasons, e, read_health(cluster, e.unreadable));
  return report(cluster, s, reasons, inspection::no_reasons_text(e.object));
}

int explain_connection(api_reader& cluster, const inspect_settings& s) {
  const auto colon = s.to.find(':');
  const inspection::connection_query query{cluster.find_target(s.from),
                                           cluster.find_target(s.to.substr(0, colon)),
                                           cluster.ns(),
                                           s.to_namespace.empty() ? cluster.ns() : s.to_namespace,
                                           colon == std::string::npos ? "" : s.to.substr(colon + 1),
                                           s.protocol};
  const auto found = cluster.require([&](auto& notes) { return inspection::explain_connection(query, notes, now()); });
  read_health(cluster, found.unreadable);
  std::string summary = found.allowed.empty() ? "Not checked: the destination has no pods.\n" : "";
  for (const auto& path : found.allowed)
    summary += fmt::format("Allowed: {}\n", path);
  if (!found.allowed.empty())
    summary += "Checked: ports, ready pods, network policies, dnsPolicy.\n"
               "Not checked: the responses of the pods, the network between nodes (see 'troupe doctor').\n";
  return report(cluster, s, found.reasons, summary);
}

int list_problems(api_reader& cluster, const inspect_settings& s) {
  const auto ns = s.all_namespaces ? std::string() : cluster.ns();
  auto found = cluster.require([&](auto& notes) { return scan(ns, notes, now()); });
  add_health_problems(found, ns, read_health(cluster, found.unreadable));
  std::vector<json::object> documents;
  for (const auto& [cause, affected] : found.problems) {
    const auto log = documents.size() < logs_max ? log_of(cluster.client(), cause) : std::vector<std::string>();
    documents.push_back(cause_document(cause, log));
    documents.back()["affected"] = json::array(affected.begin(), affected.end());
    if (s.where.format != "table") continue;
    fmt::print("{}{}\n", ns.empty() && !cause.ns.empty() ? cause.ns + ": " : "", text::join(affected, ", "));
    print_cause(cause, log);
    fmt::print("\n");
  }
  if (s.where.format != "table")
    print_documents(documents, s.where.format);
  else
    fmt::print("Problems found: {}. Objects examined in {}: {}.\n"
               "Not checked: the responses of applications, specific connections (see --from and --to).\n",
               found.problems.size(), ns.empty() ? "the cluster" : "the namespace " + ns, found.examined);
  return !found.problems.empty() && s.exit_code ? problem_found : 0;
}

} // namespace

int show_why(const inspect_settings& s) {
  api_reader cluster(s);
  if (!s.from.empty()) return explain_connection(cluster, s);
  return s.object.empty() ? list_problems(cluster, s) : explain_object(cluster, s);
}

} // namespace troupe::tools::inspect
