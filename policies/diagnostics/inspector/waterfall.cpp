#include "policies/diagnostics/inspector/waterfall.hpp"
#include "policies/diagnostics/inspector/critical_path.hpp"
#include "policies/diagnostics/inspector/trace_phases.hpp"
#include <fmt/format.h>
#include <map>
#include <set>
#include <span>
#include <tuple>

namespace troupe::policies::inspection {

namespace {

constexpr std::size_t max_critical_rows = 36, max_milestone_rows = 10, max_side_rows = 6, max_contributors = 8;
constexpr std::string_view waterfall_categories[] = {"unknown", "queue",   "handler", "disk",
                                                     "network", "outside", "timer"};

std::string_view waterfall_category(tracing::category category) {
  return waterfall_categories[static_cast<std::size_t>(category)];
}

/// The consecutive steps that share a row.
using step_group = std::span<const trace_step>;

/// Returns groups that last at most `limit`, unless they have one step.
std::vector<step_group> group_steps(step_group steps, std::int64_t limit, const std::set<std::size_t>& separate) {
  std::vector<step_group> out;
  for (std::size_t first = 0, next = 1; first < steps.size(); ++next) {
    if (next < steps.size() && !separate.contains(first) && !separate.contains(next) &&
        steps[next].end_ns - steps[first].start_ns <= limit)
      continue;
    out.push_back(steps.subspan(first, next - first));
    first = next;
  }
  return out;
}

/// Clients send many reads, such as for discovery, before and after the change that the user wants to see.
bool is_notable_milestone(const aligned_span& span) {
  const bool is_read = span.detail.starts_with("get ") || span.detail.starts_with("list ");
  return span.milestone && (span.name != "response sent" || !is_read);
}

/// Long steps, the last milestones, and the last decision of each controller and the scheduler keep their own rows.
std::vector<step_group> fold_steps(step_group steps) {
  static_assert(2 * max_milestone_rows < max_critical_rows, "the search for a limit must end");
  std::set<std::size_t> separate;
  std::set<std::string_view> controllers;
  for (auto i = steps.size(); i > 0 && separate.size() < max_milestone_rows; --i) {
    const auto* span = steps[i - 1].span;
    if (!span) continue;
    const bool is_decision = span->name == "reconcile" || span->name == "schedule pod";
    if (i == steps.size() || is_notable_milestone(*span) ||
        (is_decision && controllers.insert(span->actor_name).second))
      separate.insert(i - 1);
  }
  for (std::int64_t limit = 10'000;; limit += limit / 4)
    if (auto groups = group_steps(steps, limit, separate); groups.size() <= max_critical_rows) return groups;
}

/// Selects from the steps beside the critical path: the last milestones and failures of each kind, and the slowest
/// step of each slow actor.
std::vector<trace_step> notable_steps(std::vector<trace_step> steps) {
  constexpr std::int64_t slow_ns = 50'000'000;
  std::vector<trace_step> out;
  std::set<std::pair<std::string_view, std::string_view>> results, actors;
  const auto is_result = [](const trace_step& step) { return is_notable_milestone(*step.span) || step.span->failed; };
  std::ranges::stable_sort(steps, std::greater(), &trace_step::end_ns);
  for (const auto& step : steps)
    if (is_result(step) && results.size() < max_milestone_rows &&
        results.emplace(step.span->failed ? "failure" : "milestone", step.span->name).second)
      out.push_back(step);
  std::erase_if(steps, [&](const trace_step& step) { return is_result(step) || step.internal_ns() < slow_ns; });
  std::ranges::stable_sort(steps, std::greater(), &trace_step::internal_ns);
  for (const auto& step : steps)
    if (actors.size() < max_side_rows && actors.emplace(step.span->node, step.span->actor_name).second)
      out.push_back(step);
  return out;
}

/// Returns the labels of a step. A gap gets invented ones.
aligned_span labels_of_step(const trace_step& step) {
  if (step.span) return *step.span;
  const bool is_client = step.intervals.front().category == tracing::category::outside;
  aligned_span out;
  out.actor_name = is_client ? "client" : "unknown";
  out.name = is_client ? "between requests" : "spans are missing";
  return out;
}

/// Adds the interval to the entry of its category, which is appended if it is missing.
void add_category_time(std::vector<category_time>& sums, trace_interval interval) {
  const auto name = waterfall_category(interval.category);
  auto same = std::ranges::find(sums, name, &category_time::category);
  if (same == sums.end()) same = sums.insert(same, {std::string(name)});
  same->duration_ns += interval.duration_ns;
}

waterfall_row row_of_steps(step_group steps, std::int64_t origin, bool critical, bool all) {
  const auto longest = labels_of_step(*std::ranges::max_element(steps, {}, &trace_step::duration_ns));
  waterfall_row out{.node = longest.node,
                    .actor = longest.actor_name,
                    .actor_id = longest.actor,
                    .name = all ? longest.name : readable_step_name(longest.name),
                    .detail = longest.detail,
                    .start_ns = steps.front().start_ns - origin,
                    .duration_ns = steps.back().end_ns - steps.front().start_ns,
                    .critical = critical,
                    .milestone = longest.milestone && steps.size() == 1,
                    .failed = longest.failed};
  std::set<std::string_view> actors{longest.actor_name};
  for (const auto& step : steps) {
    for (const auto interval : step.intervals)
      add_category_time(out.segments, interval);
    if (!step.span) continue;
    ++out.spans;
    if (actors.insert(step.span->actor_name).second) out.other_actors.push_back(step.span->actor_name);
  }
  return out;
}

std::vector<waterfall_row> waterfall_rows(const aligned_trace& trace, step_group steps, bool all) {
  std::set<const aligned_span*> critical;
  for (const auto& step : steps)
    critical.insert(step.span);
  std::vector<trace_step> beside;
  for (const auto& span : trace.spans)
    if (!critical.contains(&span)) beside.push_back(step_until(span, span.end_ns));
  if (!all) beside = notable_steps(std::move(beside));
  std::vector<waterfall_row> out;
  for (const auto group : all ? group_steps(steps, -1, {}) : fold_steps(steps))
    out.push_back(row_of_steps(group, steps.front().start_ns, true, all));
  for (const auto& step : beside)
    out.push_back(row_of_steps(step_group(&step, 1), steps.front().start_ns, false, all));
  std::ranges::stable_sort(out, {}, &waterfall_row::start_ns);
  return out;
}

waterfall_phase waterfall_phase_of(const trace_phase& phase, std::int64_t origin, std::int64_t now) {
  constexpr std::size_t max_phase_rows = 60;
  waterfall_phase out{.name = phase.name,
                      .object = phase.objects.empty() ? "" : phase.objects.back(),
                      .object_count = std::ssize(phase.objects),
                      .duration_ns = phase.duration_ns(),
                      .failed = phase.failed,
                      .waiting_ns =
                          phase.unfinished ? std::max<std::int64_t>(1, now - phase.runs.back().back().end_ns) : 0};
  std::vector<const trace_step*> steps;
  for (const auto run : phase.runs) {
    auto whole = row_of_steps(run, origin, true, false);
    out.bars.push_back({whole.start_ns, whole.duration_ns, std::move(whole.segments)});
    for (const auto& step : run)
      steps.push_back(&step);
  }
  std::ranges::stable_sort(steps, std::greater(), [](const trace_step* step) {
    return std::pair(step->span && step->span->failed, step->duration_ns());
  });
  out.hidden_rows = std::ssize(steps);
  steps.resize(std::min(steps.size(), max_phase_rows));
  out.hidden_rows -= std::ssize(steps);
  std::ranges::sort(steps); // They point into one vector, which is in the order of the path.
  for (const auto* step : steps)
    out.rows.push_back(row_of_steps(step_group(step, 1), origin, true, false));
  return out;
}

time_contributor contributor_of(const aligned_trace& trace, const trace_step& step, trace_interval interval) {
  const auto span = labels_of_step(step);
  const auto& parent = span.parent_index ? trace.spans[*span.parent_index] : span;
  time_contributor out{.category = std::string(waterfall_category(interval.category)),
                       .duration_ns = interval.duration_ns};
  // Without synchronized clocks, the delays of a link's two directions cannot be told apart.
  if (interval.category == tracing::category::network && parent.node != span.node) {
    out.node = fmt::format("{} <-> {}", std::min(parent.node, span.node), std::max(parent.node, span.node));
    return out;
  }
  // The span that starts an outside call may be the one that names it.
  const bool inherits = interval.category == tracing::category::outside && span.detail.empty() &&
                        span.work != tracing::category::outside && !parent.detail.empty() && !parent.milestone;
  const auto& named = inherits ? parent : span;
  const auto name = readable_step_name(named.name);
  out.node = span.node;
  out.actor = span.actor_name;
  out.actor_id = span.actor;
  out.detail = named.detail.empty() ? name : name + " " + named.detail;
  return out;
}

/// Each outside call is a contributor of its own. The others have the detail of their longest interval.
std::vector<time_contributor> largest_contributors(const aligned_trace& trace, step_group steps) {
  std::vector<time_contributor> parts, sums;
  for (const auto& step : steps)
    for (const auto interval : step.intervals)
      parts.push_back(contributor_of(trace, step, interval));
  std::ranges::stable_sort(parts, std::greater(), &time_contributor::duration_ns);
  std::map<std::tuple<std::string, std::string, std::string, std::string>, std::size_t> indexes;
  for (const auto& part : parts) {
    const auto call = part.category == waterfall_category(tracing::category::outside) ? part.detail : std::string();
    const auto [known, is_new] =
        indexes.try_emplace(std::tuple(part.node, part.actor, part.category, call), sums.size());
    if (is_new)
      sums.push_back(part);
    else
      sums[known->second].duration_ns += part.duration_ns;
  }
  std::ranges::stable_sort(sums, std::greater(), &time_contributor::duration_ns);
  sums.resize(std::min(sums.size(), max_contributors));
  return sums;
}

/// Returns an entry for each category, at the index of its enumerator.
std::vector<category_time> category_totals(step_group steps) {
  std::vector<category_time> out;
  for (const auto name : waterfall_categories)
    out.push_back({std::string(name)});
  for (const auto& step : steps)
    for (const auto interval : step.intervals)
      add_category_time(out, interval);
  return out;
}

std::string waterfall_title(const aligned_trace& trace, step_group steps) {
  std::string_view title;
  for (const auto& step : steps)
    if (step.span && is_better_title(*step.span, title)) title = step.span->detail;
  for (const auto& span : trace.spans)
    if (span.milestone && is_better_title(span, title)) title = span.detail;
  return std::string(title);
}

} // namespace

api::json::object category_totals_codec::write(const std::vector<category_time>& totals) {
  api::json::object out;
  for (const auto& each : totals)
    out[each.category] = each.duration_ns;
  return out;
}

std::vector<category_time> category_totals_codec::read(const api::json::object& parent, std::string_view key) {
  std::vector<category_time> out;
  for (const auto& each : api::object_or_empty(parent, {key}))
    out.push_back({std::string(each.key()), api::int_at(each.value(), {})});
  return out;
}

trace_waterfall build_waterfall(aligned_trace trace, bool all) {
  name_pod_work(trace);
  const auto steps = critical_path(trace);
  const auto progress = progress_of_trace(trace);
  trace_waterfall out{.trace_id = trace_id_text(trace.id),
                      .title = waterfall_title(trace, steps),
                      .elapsed_ns = steps.empty() ? 0 : steps.back().end_ns - steps.front().start_ns,
                      .span_count = std::ssize(trace.spans),
                      .finished = progress.finished,
                      .pending = progress.pending,
                      .warnings = trace.warnings,
                      .categories = category_totals(steps),
                      .rows = waterfall_rows(trace, steps, all),
                      .contributors = largest_contributors(trace, steps),
                      .observations = trace.observations,
                      .pod_count = progress.pod_count,
                      .unchanged = changed_nothing(trace)};
  for (const auto& phase : phases_of(steps, !progress.pending.empty()))
    out.phases.push_back(waterfall_phase_of(phase, steps.front().start_ns, trace.now_ns));
  out.warnings.insert(out.warnings.end(), progress.warnings.begin(), progress.warnings.end());
  out.accounted_ns = out.elapsed_ns - out.categories[static_cast<std::size_t>(tracing::category::unknown)].duration_ns;
  out.hidden_spans = out.span_count;
  for (const auto& row : out.rows)
    out.hidden_spans -= row.spans;
  return out;
}

} // namespace troupe::policies::inspection
