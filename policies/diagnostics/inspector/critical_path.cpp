#include "policies/diagnostics/inspector/critical_path.hpp"
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::inspection {

namespace {

using pod_milestones = std::map<std::string, std::set<std::string_view>>;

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
  }
  return out;
}

bool is_final_pod_milestone(std::string_view name) {
  return name == "pod ready" || name == "pod finished" || name == "pod deleted";
}

std::vector<std::string> unfinished_pods(const pod_milestones& pods) {
  std::vector<std::string> out;
  for (const auto& [pod, reached] : pods) {
    if (reached.contains("pod terminating") && !reached.contains("pod deleted"))
      out.push_back(fmt::format("pod {} is terminating", pod));
    else if (std::ranges::none_of(reached, is_final_pod_milestone))
      out.push_back(fmt::format("pod {} is not ready", pod));
  }
  return out;
}

const aligned_span* end_of_critical_path(const aligned_trace& trace) {
  const bool is_complete = unfinished_pods(milestones_by_pod(trace)).empty();
  const auto rank = [&](const aligned_span& span) { return std::pair(is_complete && span.milestone, span.end_ns); };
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

bool is_write_request(std::string_view detail) {
  constexpr std::string_view verbs[] = {"create ", "update ", "patch ", "delete "};
  return std::ranges::any_of(verbs, [&](std::string_view verb) { return detail.starts_with(verb); });
}

/// Whether the span is the response to a change that usually creates or deletes pods.
bool is_workload_write(const aligned_span& span) {
  if (span.name != "response sent" || span.failed) return false;
  constexpr std::string_view groups[] = {".apps/", " jobs.batch/", " pods/", " replicationcontrollers/"};
  return is_write_request(span.detail) &&
         std::ranges::any_of(groups, [&](std::string_view part) { return span.detail.find(part) != part.npos; });
}

} // namespace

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
  const auto pods = milestones_by_pod(trace);
  // A message has no span while it is in a mailbox, so a slow cluster must be quiet for longer.
  auto quiet = pods.empty() && std::ranges::any_of(trace.spans, is_workload_write) ? 5 * second : second;
  auto last_span = trace.spans.front().end_ns, last_milestone = last_span;
  for (const auto& span : trace.spans) {
    quiet = std::max(quiet, 3 * step_until(span, span.end_ns).internal_ns());
    last_span = std::max(last_span, span.end_ns);
    if (span.milestone) last_milestone = std::max(last_milestone, span.end_ns);
  }
  trace_progress out{unfinished_pods(pods)};
  const bool is_quiet = trace.now_ns >= std::min(last_span + quiet, last_milestone + max_quiet);
  // The milestone of a pending pod may be among the dropped spans.
  out.finished = is_quiet && (out.pending.empty() || trace.truncated);
  return out;
}

bool is_better_title(const tracing::span& span, std::string_view title) {
  return span.parent == 0 && !span.detail.empty() && !is_write_request(title);
}

} // namespace troupe::policies::inspection
