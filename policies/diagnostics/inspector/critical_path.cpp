#include "policies/diagnostics/inspector/critical_path.hpp"
#include "policies/framework/tracing/pod_steps.hpp"
#include "policies/framework/tracing/workload_wait.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <map>
#include <set>
#include <tuple>

namespace troupe::policies::inspection {

namespace {

using pod_milestones = std::map<std::string, std::set<std::string_view>>;

constexpr std::string_view pod_on_old_node = "on an old node", pod_unschedulable = "unschedulable";

pod_milestones milestones_by_pod(const aligned_trace& trace) {
  pod_milestones out;
  std::multimap<std::int64_t, const aligned_span*> by_time;
  for (const auto& span : trace.spans)
    if (span.milestone && span.name.starts_with("pod ")) by_time.emplace(span.end_ns, &span);
  for (const auto& [at, span] : by_time) {
    auto& reached = out[span->detail.substr(0, span->detail.find(' '))];
    // A StatefulSet recreates a pod with the same name.
    if (span->name == "pod created" && reached.contains("pod deleted")) reached.clear();
    reached.insert(span->name);
    for (const auto& node : trace.old_nodes)
      if (span->detail.ends_with(" on " + node)) reached.insert(pod_on_old_node);
  }
  for (const auto& span : trace.spans) {
    if (!span.failed || span.name != "schedule pod") continue;
    const auto pod = out.find(span.detail.substr(span.detail.find('/') + 1));
    if (pod != out.end() && pod->second == std::set<std::string_view>{"pod created"})
      pod->second.insert(pod_unschedulable);
  }
  return out;
}

bool is_final_pod_milestone(std::string_view name) {
  return name == "pod ready" || name == "pod finished" || name == "pod deleted";
}

/// Returns an empty string if the trace does not wait for the pod.
std::string_view unfinished_pod_state(const std::set<std::string_view>& reached) {
  if (reached.contains(pod_on_old_node)) return {}; // Its next milestone would never arrive.
  if (reached.contains(pod_unschedulable)) return "cannot be scheduled";
  if (reached.contains("pod terminating") && !reached.contains("pod deleted")) return "is terminating";
  if (std::ranges::any_of(reached, is_final_pod_milestone)) return {};
  return reached.contains("pod running") ? "is still running" : "is not ready";
}

std::vector<std::string> unfinished_pods(const pod_milestones& pods) {
  std::vector<std::string> out;
  for (const auto& [pod, reached] : pods)
    if (const auto state = unfinished_pod_state(reached); !state.empty())
      out.push_back(fmt::format("pod {} {}", pod, state));
  return out;
}

/// Returns the last span in the newest step of an unfinished pod, or null. Later spans, such as a controller's status
/// update, would not show what the pod waits for.
const aligned_span* last_step_of_unfinished_pods(const aligned_trace& trace) {
  const auto pods = milestones_by_pod(trace);
  std::vector<std::string_view> pod_of(trace.spans.size());
  std::vector<std::int64_t> step_start(trace.spans.size());
  const aligned_span* last = nullptr;
  std::int64_t last_start = 0;
  for (std::size_t i = 0; i < trace.spans.size(); ++i) {
    const auto& span = trace.spans[i];
    const bool is_scheduling = span.name == "schedule pod";
    if (is_scheduling || span.name == "admit pod" || span.name == "pod changed")
      pod_of[i] = std::string_view(span.detail).substr(span.detail.find('/') + 1);
    else if (span.parent_index)
      pod_of[i] = pod_of[*span.parent_index];
    if (is_scheduling || std::ranges::count(tracing::pod_step::all, span.name) > 0)
      step_start[i] = span.start_ns;
    else if (span.parent_index)
      step_start[i] = step_start[*span.parent_index];
    if (span.actor_kind != "pod" && !(is_scheduling && span.failed)) continue;
    const auto pod = pods.find(std::string(pod_of[i]));
    if (pod == pods.end() || unfinished_pod_state(pod->second).empty()) continue;
    if (is_scheduling && !pod->second.contains(pod_unschedulable)) continue;
    if (last && std::pair(step_start[i], span.end_ns) < std::pair(last_start, last->end_ns)) continue;
    last = &span;
    last_start = step_start[i];
  }
  return last;
}

/// Revisions order the writes, because a slow API server can learn of its commit after a later one.
std::vector<std::string> unfinished_workloads(const aligned_trace& trace) {
  std::map<std::string_view, std::pair<std::int64_t, std::string_view>> latest;
  for (const auto& span : trace.spans) {
    if (span.name != tracing::workload_written) continue;
    std::string_view rest = span.detail;
    auto& known = latest[text::take_until(rest, '@')];
    const auto revision = text::parse_integer<std::int64_t>(text::take_until(rest, ' ')).value_or(0);
    if (revision > known.first) known = {revision, rest};
  }
  std::vector<std::string> out;
  for (const auto& [workload, state] : latest)
    if (!state.second.empty()) out.push_back(fmt::format("{} {}", workload, state.second));
  return out;
}

/// The response to a create also has the object's name, so a request matches by prefix, the longest first.
std::vector<std::string> requests_without_response(const aligned_trace& trace) {
  std::multiset<std::string_view, std::greater<>> requests;
  std::multiset<std::string_view> responses;
  for (const auto& span : trace.spans) {
    if (span.parent == 0 && span.name == "request") requests.insert(span.detail);
    if (span.name == "response sent") responses.insert(span.detail);
  }
  if (responses.size() >= requests.size()) return {};
  std::vector<std::string> out;
  for (const auto request : requests) {
    const auto response = responses.lower_bound(request);
    if (response != responses.end() && response->starts_with(request))
      responses.erase(response);
    else
      out.push_back(fmt::format("the request \"{}\" has no response", request));
  }
  return out;
}

std::vector<std::string> unfinished_work(const aligned_trace& trace) {
  auto out = requests_without_response(trace);
  for (const auto& more : {unfinished_pods(milestones_by_pod(trace)), unfinished_workloads(trace)})
    out.insert(out.end(), more.begin(), more.end());
  return out;
}

const aligned_span* end_of_critical_path(const aligned_trace& trace) {
  const bool is_complete = unfinished_work(trace).empty();
  if (const auto* stuck = is_complete ? nullptr : last_step_of_unfinished_pods(trace)) return stuck;
  const auto rank = [&](const aligned_span& span) {
    // A timer that causes no further work is not progress.
    const bool is_work = span.wait != tracing::category::timer || !span.detail.empty() || span.failed;
    return std::tuple(is_complete && span.milestone, is_work, span.end_ns);
  };
  const aligned_span* last = nullptr;
  for (const auto& span : trace.spans)
    if (!last || rank(span) >= rank(*last)) last = &span;
  return last;
}

/// Spans by their ends.
using span_timeline = std::map<std::int64_t, const aligned_span*>;

const aligned_span* last_span_before(const span_timeline& spans, std::int64_t time) {
  const auto next = spans.lower_bound(time);
  return next == spans.begin() ? nullptr : std::prev(next)->second;
}

} // namespace

bool is_write_request(std::string_view detail) {
  constexpr std::string_view verbs[] = {"create ", "update ", "patch ", "delete ", "deletecollection "};
  return std::ranges::any_of(verbs, [&](std::string_view verb) { return detail.starts_with(verb); });
}

std::int64_t trace_step::internal_ns() const {
  std::int64_t sum = 0;
  for (const auto& [category, duration] : intervals)
    if (category != tracing::category::timer && category != tracing::category::outside) sum += duration;
  return sum;
}

trace_step step_until(const aligned_span& span, std::int64_t end_ns) {
  trace_step out{&span, span.caused_ns, span.caused_ns};
  const auto extend = [&](tracing::category category, std::int64_t until) {
    const auto duration = std::min(until, end_ns) - out.end_ns;
    if (duration <= 0) return;
    out.intervals.push_back({category, duration});
    out.end_ns += duration;
  };
  extend(tracing::category::network, span.arrived_ns);
  extend(span.wait, span.queued_ns);
  extend(tracing::category::queue, span.start_ns);
  extend(span.work, span.end_ns);
  extend(tracing::category::unknown, end_ns);
  return out;
}

std::vector<trace_step> critical_path(const aligned_trace& trace) {
  const auto* at = end_of_critical_path(trace);
  if (!at) return {};
  auto start = at->caused_ns, cursor = at->end_ns;
  span_timeline milestones, results; // A client waits for a result before it sends its next request.
  for (const auto& span : trace.spans) {
    start = std::min(start, span.caused_ns);
    if (!span.milestone) continue;
    milestones[span.end_ns] = &span;
    if (span.name == "response sent" || is_final_pod_milestone(span.name)) results[span.end_ns] = &span;
  }
  std::vector<trace_step> out;
  while (at) {
    out.push_back(step_until(*at, cursor));
    cursor = at->caused_ns;
    if (const auto parent = at->parent_index) {
      at = &trace.spans[*parent];
      continue;
    }
    const bool is_request = at->parent == 0;
    at = last_span_before(is_request ? results : milestones, cursor);
    const auto from = at ? at->end_ns : start;
    const trace_interval gap{is_request ? tracing::category::outside : tracing::category::unknown, cursor - from};
    if (from < cursor) out.push_back({nullptr, from, cursor, {gap}});
    cursor = from;
  }
  std::ranges::reverse(out);
  return out;
}

trace_progress progress_of_trace(const aligned_trace& trace) {
  if (trace.spans.empty()) return {};
  constexpr std::int64_t second = 1'000'000'000, max_quiet = 15 * second;
  auto quiet = second;
  const auto* last = &trace.spans.front();
  auto last_milestone = last->end_ns;
  bool has_write = false, is_merged = false;
  for (const auto& span : trace.spans) {
    // A message has no span while it is in a mailbox, so a slow cluster must be quiet for longer.
    quiet = std::max(quiet, 3 * step_until(span, span.end_ns).internal_ns());
    if (span.end_ns > last->end_ns) last = &span;
    if (span.milestone) last_milestone = std::max(last_milestone, span.end_ns);
    has_write = has_write || (span.name == "response sent" && !span.failed && is_write_request(span.detail));
    is_merged = is_merged || span.name == "merged";
  }
  trace_progress out{.pending = unfinished_work(trace), .pod_count = std::ssize(milestones_by_pod(trace))};
  // It is unknown whether a blocked actor holds work of this trace, so the wait for it is limited.
  if (has_write || !out.pending.empty()) out.warnings = trace.blocked_actors;
  if (!out.warnings.empty()) quiet = max_quiet;
  for (const auto& [pod, reached] : milestones_by_pod(trace))
    if (reached.contains(pod_on_old_node))
      out.warnings.push_back(fmt::format("pod {} is on a node of an older release; its state is unknown", pod));
  const auto idle = trace.now_ns - last->end_ns;
  const bool is_quiet = idle >= quiet || trace.now_ns >= last_milestone + max_quiet;
  // The span that ends a wait may have been dropped.
  out.finished = is_quiet && (out.pending.empty() || trace.truncated);
  if (out.pending.empty() || idle < second) return out;
  last = end_of_critical_path(trace);
  out.warnings.push_back(fmt::format("no progress for {}s; the last step was in {} on {}: {} {}", idle / second,
                                     last->actor_name, last->node, readable_step_name(last->name), last->detail));
  if (is_merged) out.warnings.emplace_back("some work was merged with another change, and may finish in its trace");
  return out;
}

std::string readable_step_name(std::string_view name) {
  return std::string(name.starts_with('(') ? "reply" : name.substr(0, name.find('(')));
}

bool is_better_title(const tracing::span& span, std::string_view title) {
  // Only the response to a create has the object's name.
  if (span.name == "response sent" && title.starts_with("create "))
    return span.detail.starts_with(std::string(title) + '/');
  return span.parent == 0 && !span.detail.empty() && !is_write_request(title);
}

} // namespace troupe::policies::inspection
