#include "policies/diagnostics/why/diagnosis.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/failure_rules.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/health_rules.hpp"
#include "policies/diagnostics/why/log_errors.hpp"
#include "policies/diagnostics/why/log_rules.hpp"
#include "policies/diagnostics/why/settings.hpp"
#include "policies/diagnostics/why/statements.hpp"
#include "policies/framework/health/problems/node_condition_failing.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <span>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

constexpr std::size_t scan_logs_max = 20, shown_lines_max = 10, shown_line_bytes_max = 1000;

health_report read_health(notebook& notes, api::time_point now) {
  const auto* response = notes.query({node_query::topic::health});
  health_report out;
  if (response && *response)
    out = attribute_problems(read_health_report(**response));
  else
    out.unchecked.emplace("the nodes", "");
  out.read_at = now;
  // The rules read the conditions themselves, because other kubelets and earlier releases do not report them.
  std::erase_if(out.problems, [](const auto& each) { return each.reason == health::node_condition_failing.reason; });
  return out;
}

/// Returns all sources that the checks lacked, and adds the nodes without a health report to `unreadable`.
std::set<std::string> lacking_sources(std::set<std::string>& unreadable, std::set<std::string> unavailable,
                                      const health_report& report) {
  unreadable.merge(unreadable_health(report));
  unavailable.insert(unreadable.begin(), unreadable.end());
  if (!report.unchecked.empty()) unavailable.insert(health_source);
  return unavailable;
}

/// Messages can quote logs, in which colors are common and any other escape sequence must become visible.
std::string terminal_text(std::string_view input) { return kubectl::printable(without_color_codes(input)); }

/// There are no lines if the log cannot be read. It illustrates a cause, and no check depends on it.
log_sample read_log(const reason& cause, notebook& notes) {
  if (!cause.log) return {};
  const auto name = cause.object.substr(cause.object.find('/') + 1);
  const auto* pod = notes.find({find_type("pods"), cause.ns, name, {}, {}});
  if (!pod || !*pod || (*pod)->empty()) return {};
  const std::string node(corev1::pod((*pod)->front()).spec().node_name());
  // The byte limit cuts off the end, where the error usually is, so long lines need a shorter tail.
  constexpr std::size_t tails[] = {log_lines_max, shown_lines_max, 3, 1};
  std::string_view log;
  for (const auto tail : tails) {
    const auto* response =
        notes.query({node_query::topic::log, node, cause.ns, name, cause.log->container, cause.log->previous, tail});
    if (!response || !*response) break;
    log = api::string_at(**response, {"text"});
    if (log.size() < log_bytes_max) break;
  }
  const auto plain = without_color_codes(log);
  auto all = parse_logged_lines(plain);
  std::erase_if(all, [](const auto& line) { return text::trim(line.content).empty(); });
  std::vector<std::string> lines;
  for (const auto& line : std::span(all).last(std::min(all.size(), shown_lines_max)))
    lines.push_back(kubectl::printable(text::valid_utf8(text::first_bytes(line.content, shown_line_bytes_max))) +
                    (line.content.size() > shown_line_bytes_max ? "..." : ""));
  return {std::move(lines), log.size() >= log_bytes_max};
}

/// Returns whether there is a root cause. If it has no log, another reason of its pod may have one.
bool attach_log(diagnosis& result, notebook& notes) {
  const auto* cause = root_cause(result.reasons);
  if (!cause || notes.has_gaps()) return cause != nullptr;
  const auto other = std::ranges::find_if(result.reasons, [&](const reason& each) {
    return each.log && each.object == cause->object && each.ns == cause->ns;
  });
  result.log = read_log(cause->log || other == result.reasons.end() ? *cause : *other, notes);
  return true;
}

json::object cause_document(const reason& cause, const log_sample& log) {
  auto out = document(cause);
  if (!log.lines.empty()) out["log"] = json::array(log.lines.begin(), log.lines.end());
  if (log.is_truncated) out["logTruncated"] = true;
  return out;
}

json::object scope_document(const check_scope& scope, const std::set<std::string>& unreadable, bool healthy) {
  return {{"checked", scope.checked},
          {"notChecked", scope.not_checked},
          {"unreadable", json::array(unreadable.begin(), unreadable.end())},
          {"healthy", healthy}};
}

std::string objects_text(const reason_group& group) {
  return group.others.empty() ? group.first->object
                              : fmt::format("{} and {} more", group.first->object, group.others.size());
}

std::string reason_text(std::string_view label, const reason_group& group, const log_sample& sample) {
  const auto& found = *group.first;
  const auto words = wording_of(found);
  auto out = fmt::format("{:7}{}: {}: {}\n", label, found.object, found.code, words.sentence);
  if (!words.context.empty()) out += fmt::format("Info:  {}\n", words.context);
  if (!group.others.empty()) out += fmt::format("Also:  {}\n", text::join(group.others, ", "));
  out += fmt::format("Seen:  {}\n", observation_text(found.seen));
  auto log = sample.lines;
  log.erase(std::unique(log.begin(), log.end()), log.end());
  if (log.size() == 1 && found.text.find(fmt::format("\"{}\"", log.front())) != std::string::npos) log.clear();
  if (sample.is_truncated) log.emplace_back("(the log continues; see 'kubectl logs')");
  for (const auto& line : log)
    out += fmt::format("{:7}{}\n", &line == &log.front() ? "Log:" : "", line);
  if (const auto fix = shown_fix(found); !fix.empty()) out += fmt::format("Fix:   {}\n", fix);
  return out;
}

std::string scope_text(const check_scope& scope) {
  return fmt::format("Checked: {}.\nNot checked: {}.\n", scope.checked, scope.not_checked);
}

bool targets_workload(const json::object& source, const json::object& target_object) {
  const appsv1::deployment workload = target_object;
  if (const auto* scaled = api::object_at(source, {"spec", "scaleTargetRef"}))
    return api::string_at(*scaled, {"kind"}) == known_kind(target_object) &&
           api::string_at(*scaled, {"name"}) == workload.name();
  const auto* labels = api::object_at(source, {"spec", "selector"});
  if (!labels || workload.spec().replicas() == 0) return false;
  const auto selector = api::label_selector::from_document(labels);
  return selector && selector->matches(workload.spec().template_().labels());
}

/// Adds the problems of a workload's autoscalers and disruption budgets as notes. Returns whether there are any.
bool add_targeting_notes(diagnosis& out, const json::object& workload, notebook& notes, api::time_point now) {
  if (controller_of(known_kind(workload)).empty() || known_kind(workload).ends_with("Job")) return false;
  const auto before = out.reasons.size();
  for (const auto* type : {"horizontalpodautoscalers", "poddisruptionbudgets"}) {
    const auto* all = notes.find({find_type(type), std::string(api::object_view(workload).ns()), {}, {}, {}});
    if (all && !*all) out.scope.not_checked += fmt::format(", {}", type);
    if (!all || !*all) continue;
    for (const auto& source : **all) {
      if (!targets_workload(source, workload)) continue;
      for (auto& each : why(evidence_for(source, notes, gather_scope::objects), now)) {
        if (each.object != name_of(source) || is_notice(each) || each.code == codes::not_observed) continue;
        each.detail = harmless;
        out.reasons.push_back(std::move(each));
      }
    }
  }
  return out.reasons.size() > before;
}

} // namespace

tl::expected<diagnosis, read_error> diagnose_object(std::string_view object, const std::string& ns, notebook& notes,
                                                    api::time_point now) {
  const auto e = resolve_target(object, notes).and_then([&](const target& found) {
    return gather(found, ns, notes, gather_scope::all);
  });
  if (!e) return tl::make_unexpected(e.error());
  diagnosis out{name_of(e->object), why(*e, now), e->unreadable};
  auto checks = failure_checks_of(*e);
  log_examiner(notes, now, checks).examine(*e, out.reasons);
  add_permission_reasons(out.reasons, *e, notes, now);
  refine_reasons(out.reasons, *e, notes);
  const bool has_notices = !out.reasons.empty();
  auto report = read_health(notes, now);
  // The diagnosis of a node is complete without the reports of its neighbors.
  if (known_kind(e->object) == "Node" && report.checked > 0)
    std::erase_if(report.unchecked, [&](const auto& each) { return "node/" + each.first != out.object; });
  add_health_reasons(out.reasons, *e, report);
  add_health_notices(out.reasons, *e, report);
  out.scope = scope_of_checks(e->object, lacking_sources(out.unreadable, e->unavailable, report));
  add_failure_checks(out.scope, checks);
  add_log_checks(out.scope, checks);
  if (attach_log(out, notes)) return out;
  // A notice explains an object that is not settled, such as a Job that is still running.
  const bool is_explained = has_notices || settled(e->object);
  const bool is_doubtful = add_targeting_notes(out, e->object, notes, now);
  const bool is_changing = count_in_progress(out.reasons) > 0;
  out.healthy = !is_doubtful && !is_changing && out.scope.has_rules && is_explained && out.unreadable.empty();
  const auto* result = !out.scope.has_rules ? "not checked"
                       : !is_explained      ? "not in its desired state, and no cause found"
                       : is_changing        ? "in progress, and no failure observed"
                       : is_doubtful        ? "inconclusive; the notes may explain a failure"
                       : !out.healthy       ? "only partly checked, and no cause found"
                       : has_notices        ? "no failure found; check whether the notes describe what you intend"
                                            : "no problem found";
  out.summary = fmt::format("{}: {}.", out.object, result);
  return out;
}

tl::expected<diagnosis, read_error> diagnose_connection(const connection_query& query, notebook& notes,
                                                        api::time_point now) {
  const auto found = explain_connection(query, notes, now);
  if (!found) return tl::make_unexpected(found.error());
  const auto& destination = found->ends.back();
  diagnosis out{name_of(destination.object), found->reasons, found->unreadable};
  const auto report = read_health(notes, now);
  for (const auto& end : found->ends)
    add_health_reasons(out.reasons, end, report);
  add_health_notices(out.reasons, destination, report);
  out.scope = scope_of_connection(lacking_sources(out.unreadable, destination.unavailable, report),
                                  known_kind(destination.object) == "Service" && query.protocol == "TCP");
  if (attach_log(out, notes)) return out;
  out.healthy = !found->allowed.empty() && out.unreadable.empty();
  const std::string label = out.unreadable.contains("networkpolicies") ? "Unknown: " : "Allowed: ";
  out.summary = label + text::join(found->allowed, "\n" + label);
  if (found->allowed.empty()) {
    out.summary = "The connection was not checked, because the destination has no pods.";
    out.scope = {"nothing", "the connection"};
  }
  return out;
}

tl::expected<scan_diagnosis, read_error> diagnose_namespace(const std::string& ns, notebook& notes,
                                                            api::time_point now) {
  const auto report = read_health(notes, now);
  auto found = scan(ns, notes, now, report);
  if (!found) return tl::make_unexpected(found.error());
  scan_diagnosis out{ns, std::move(*found)};
  add_health_problems(out.found, ns, report);
  out.scope = scope_of_scan(lacking_sources(out.found.unreadable, out.found.unavailable, report));
  add_failure_checks(out.scope, out.found.failure_checks);
  add_log_checks(out.scope, out.found.failure_checks);
  if (notes.has_gaps()) return out;
  std::size_t logs = 0;
  for (auto& each : out.found.problems)
    if (each.cause.log && ++logs <= scan_logs_max) each.log = read_log(each.cause, notes);
  return out;
}

std::size_t count_in_progress(const std::vector<reason>& reasons) {
  return static_cast<std::size_t>(std::ranges::count(reasons, codes::in_progress, &reason::code));
}

json::object document(const diagnosis& result) {
  auto out = scope_document(result.scope, result.unreadable, result.healthy);
  out["object"] = result.object;
  if (!result.summary.empty()) out["summary"] = result.summary;
  const auto* cause = root_cause(result.reasons);
  auto& reasons = out["reasons"].emplace_array();
  for (const auto& each : result.reasons) {
    auto entry = &each == cause ? cause_document(each, result.log) : document(each);
    entry["rootCause"] = &each == cause;
    reasons.push_back(std::move(entry));
  }
  return out;
}

json::object document(const scan_diagnosis& result) {
  const auto& found = result.found;
  auto out =
      scope_document(result.scope, found.unreadable,
                     found.problems.empty() && found.unreadable.empty() && count_in_progress(found.notices) == 0);
  json::array problems, notes;
  for (const auto& each : found.problems) {
    auto entry = cause_document(each.cause, each.log);
    entry["affected"] = json::array(each.affected.begin(), each.affected.end());
    problems.push_back(std::move(entry));
  }
  for (const auto& each : found.notices)
    notes.push_back(document(each));
  out["examined"] = found.examined;
  out["problems"] = std::move(problems);
  out["notices"] = std::move(notes);
  return out;
}

std::string diagnosis_text(const diagnosis& result) {
  const auto groups = group_reasons(result.reasons);
  if (root_cause(result.reasons)) {
    cells rows{{"OBJECT", "REASON", "MESSAGE"}};
    for (const auto& each : std::span(groups).subspan(1)) {
      const auto words = wording_of(*each.first);
      const bool is_stated = words.context.empty() || (each.first->object == groups.front().first->object &&
                                                       groups.front().first->text.ends_with(words.context));
      const auto message = is_stated ? words.sentence : fmt::format("{}; {}", words.sentence, words.context);
      rows.push_back({objects_text(each), kubectl::printable(each.first->code),
                      terminal_text(fmt::format("{}{} [{}]", is_notice(*each.first) ? "Note: " : "", message,
                                                observation_text(each.first->seen)))});
    }
    const auto table = groups.size() > 1 ? "\n" + rendered(rows) : std::string();
    return terminal_text(reason_text("Cause:", groups.front(), result.log) + table);
  }
  std::string out;
  for (const auto& each : groups)
    out += reason_text("Note:", each, {});
  return terminal_text(out + result.summary + "\n" + scope_text(result.scope));
}

std::string diagnosis_text(const scan_diagnosis& result) {
  const auto prefix = [&](const reason& each) { return each.ns.empty() || each.ns == result.ns ? "" : each.ns + ": "; };
  std::string out;
  const auto problems = group_problems(result.found.problems);
  for (const auto& each : problems)
    out += fmt::format("{}{}\n{}\n", prefix(each.cause), text::join(each.affected, ", "),
                       reason_text("Cause:", {&each.cause}, each.log));
  for (const auto& group : group_reasons(result.found.notices)) {
    const auto& each = *group.first;
    out += fmt::format("Note:  {}{}: {}: {}\n", prefix(each), objects_text(group), each.code, each.text);
  }
  if (const auto count = count_in_progress(result.found.notices))
    out += fmt::format("Objects in progress: {}.\n", count);
  out += fmt::format("Problems found: {}. Objects examined in {}: {}.\n{}", problems.size(),
                     result.ns.empty() ? "the cluster" : "the namespace " + result.ns, result.found.examined,
                     scope_text(result.scope));
  return terminal_text(out);
}

} // namespace troupe::policies::inspection
