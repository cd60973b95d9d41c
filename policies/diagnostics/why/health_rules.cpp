#include "policies/diagnostics/why/health_rules.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/stall_rules.hpp"
#include "policies/framework/health/problems/fault_injected.hpp"
#include "policies/framework/health/problems/pods_keep_failing.hpp"
#include "policies/framework/health/problems/processes_oom_killed.hpp"
#include "policies/framework/health/problems/reconcile_failing.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::inspection {

namespace {

bool is_fault(const health::listed_problem& found) { return found.reason == health::fault_injected.reason; }

/// Returns an empty string unless the problem is about an object in a namespace.
std::string namespace_of_problem(const health::listed_problem& found) {
  const auto parts = text::split(found.subject, '/');
  const bool is_object = parts.size() == 3 && !parts[0].empty() && parts[0].find(' ') == std::string_view::npos;
  return is_object ? std::string(parts[1]) : "";
}

bool is_about(const health::listed_problem& found, const api::json::object& object) {
  if (is_stall(found)) return false; // stall_rules.cpp decides which objects these affect.
  const auto name = noted_name(object);
  const auto& subject = found.subject;
  if (!name.empty() && (subject == name || subject == name.substr(0, name.find('/')))) return true;
  return known_kind(object) == "Node" && api::object_view(object).name() == found.node &&
         (!found.warning || is_fault(found)) && namespace_of_problem(found).empty();
}

bool is_about_any(const health::listed_problem& found, const evidence& e) {
  return is_about(found, e.object) ||
         std::ranges::any_of(e.below, [&](const evidence& each) { return is_about_any(found, each); });
}

/// Attributes the problem to its object, or else to its node or the cluster.
reason standalone_reason(const health::listed_problem& found, const health_report& report, bool is_problem) {
  const auto ns = namespace_of_problem(found);
  const auto host = found.node.empty() ? std::string("cluster") : "node/" + found.node;
  const auto object = ns.empty() ? host : text::replace_all(found.subject, "/" + ns + "/", "/");
  const auto message = ns.empty() && found.subject != "nodes/" + found.node ? problem_message(found) : found.cause;
  return {object,
          found.reason,
          found.ongoing ? message : "past incident: " + message,
          health_observation(found, report),
          ns,
          {},
          found.fix,
          is_problem ? "" : details::unrelated};
}

/// A controller whose pods are rejected also reports that as a health problem of the workload or its ReplicaSet.
bool repeats_rejection(const reason& found, const reason& known) {
  if (found.code != health::reconcile_failing.reason || known.code != codes::failed_create || found.ns != known.ns)
    return false;
  std::string_view name = found.object, known_name = known.object;
  const auto resource = text::take_until(name, '/'), kind = text::take_until(known_name, '/');
  if (kind == "deployment" && resource == "replicasets.apps") return name.substr(0, name.rfind('-')) == known_name;
  return resource.starts_with(kind) && name == known_name;
}

/// The cgroup's counter is better evidence than a shell that logs "Killed".
bool explains_kill(const health::listed_problem& found, const reason& known) {
  return found.reason == health::processes_oom_killed.reason && known.code == codes::process_limit;
}

bool repeats_eviction(const reason& found, const reason& known) {
  return found.code == health::pods_keep_failing.reason && known.code == codes::evicted && found.ns == known.ns &&
         known.object.substr(0, known.object.rfind('-')) == "pod/" + found.object.substr(found.object.find('/') + 1);
}

/// A component can report a failure as a Node condition too. The health problem has the better fix.
bool mirrors_problem(const reason& known, const health::listed_problem& found) {
  return known.detail == details::node_condition && known.object == "node/" + found.node && known.text == found.cause;
}

void add_own_health_reasons(std::vector<reason>& reasons, const evidence& e, const health_report& report) {
  for (const auto& each : report.problems) {
    if (!each.ongoing || !is_about(each, e.object)) continue;
    const auto message = each.subject == noted_name(e.object) ? each.cause : problem_message(each);
    std::erase_if(reasons, [&](const reason& known) { return mirrors_problem(known, each); });
    const bool is_listed =
        std::ranges::any_of(reasons, [&](const reason& r) { return r.code == each.reason && r.text == message; });
    if (!is_listed)
      reasons.push_back({name_of(e.object),
                         each.reason,
                         message,
                         health_observation(each, report),
                         std::string(api::object_view(e.object).ns()),
                         {},
                         each.fix});
  }
  for (const auto& dependent : e.below)
    add_own_health_reasons(reasons, dependent, report);
}

} // namespace

void add_health_reasons(std::vector<reason>& reasons, const evidence& e, const health_report& report) {
  add_stall_reasons(reasons, e, report);
  add_own_health_reasons(reasons, e, report);
}

void add_health_notices(std::vector<reason>& reasons, const evidence& e, const health_report& report) {
  // A fault elsewhere can cause these through a dependency that the pod's spec does not show.
  const auto* cause = root_cause(reasons);
  const bool is_unexplained = cause && (cause->code == codes::unhealthy || cause->code == codes::killed_by_probe ||
                                        cause->code == codes::repeated_errors);
  for (const auto& each : report.problems) {
    const auto ns = namespace_of_problem(each);
    if (!each.ongoing || (!ns.empty() && ns != api::object_view(e.object).ns()) || is_about_any(each, e)) continue;
    if (std::ranges::any_of(reasons, [&](const reason& known) { return states_stall(known, each); })) continue;
    auto found = standalone_reason(each, report, is_fault(each) && ns.empty());
    if (found.detail.empty()) found.detail = details::cluster_wide;
    if (is_fault(each) && is_unexplained) found.detail.clear();
    reasons.push_back(std::move(found));
  }
}

void add_health_problems(scan_result& result, const std::string& ns, const health_report& report) {
  for (const auto& each : report.problems) {
    const auto own_ns = namespace_of_problem(each);
    if (!ns.empty() && own_ns != ns && (!own_ns.empty() || !each.ongoing)) continue;
    const bool is_problem = each.ongoing && (ns.empty() || own_ns == ns || !each.warning || is_fault(each));
    const auto found = standalone_reason(each, report, is_problem);
    for (auto& known : result.problems)
      if (is_problem && mirrors_problem(known.cause, each)) known.cause = found;
    if (std::ranges::count(result.problems, found, &problem::cause) > 0) continue;
    bool explains_pod = false;
    for (auto& known : result.problems)
      if (auto& cause = known.cause;
          is_problem && (is_fault(each) || explains_kill(each, cause)) && cause.ns == own_ns &&
          text::replace_all(found.object, "pods/", "pod/") == cause.object && cause.code != found.code) {
        cause = found;
        explains_pod = true;
      }
    if (explains_pod || std::ranges::any_of(result.problems, [&](const problem& known) {
          return repeats_rejection(found, known.cause) || repeats_eviction(found, known.cause) ||
                 states_stall(known.cause, each);
        }))
      continue;
    if (is_problem)
      result.problems.insert(is_fault(each) ? result.problems.begin() : result.problems.end(),
                             problem{found, {found.object}});
    else
      result.notices.push_back(found);
  }
}

std::set<std::string> unreadable_health(const health_report& report) {
  std::set<std::string> out;
  for (const auto& [node, error] : report.unchecked)
    out.insert("the health of " + node);
  return out;
}

} // namespace troupe::policies::inspection
