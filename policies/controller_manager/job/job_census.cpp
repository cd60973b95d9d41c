#include "policies/controller_manager/job/job_census.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/job/job_pod.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>

namespace troupe::policies::controllers {

namespace {

std::optional<std::int64_t> read_index(std::string_view text) {
  const auto number = troupe::text::parse_integer<std::int32_t>(text);
  return number >= 0 ? number : std::nullopt;
}

} // namespace

job_indexes::job_indexes(const std::set<std::int64_t>& indexes) {
  for (auto index : indexes) append({index, index});
}

job_indexes job_indexes::parse(std::string_view text, std::int64_t completions) {
  job_indexes out;
  for (const auto part : troupe::text::split(text, ',')) {
    auto dash = part.find('-');
    auto first = read_index(part.substr(0, dash));
    auto last = dash == part.npos ? first : read_index(part.substr(dash + 1));
    if (!first || !last || *last < *first) continue;
    if (*first < completions) out.append({*first, std::min(*last, completions - 1)});
  }
  return out;
}

void job_indexes::append(range next) {
  if (ranges_.empty() || next.first > ranges_.back().last + 1) ranges_.push_back(next);
  else ranges_.back().last = std::max(ranges_.back().last, next.last);
}

void job_indexes::add(const job_indexes& others) {
  std::vector<range> all;
  std::ranges::merge(ranges_, others.ranges_, std::back_inserter(all), {}, &range::first, &range::first);
  ranges_.clear();
  for (auto& r : all) append(r);
}

bool job_indexes::contains(std::int64_t index) const noexcept {
  auto after = std::ranges::lower_bound(ranges_, index, {}, &range::last);
  return after != ranges_.end() && after->first <= index;
}

std::int64_t job_indexes::size() const noexcept {
  std::int64_t out = 0;
  for (auto& r : ranges_) out += r.last - r.first + 1;
  return out;
}

std::int64_t job_indexes::common_with(const job_indexes& others) const noexcept {
  std::int64_t out = 0;
  auto a = ranges_.begin(), b = others.ranges_.begin();
  while (a != ranges_.end() && b != others.ranges_.end()) {
    out += std::max<std::int64_t>(0, std::min(a->last, b->last) - std::max(a->first, b->first) + 1);
    if (a->last < b->last) ++a;
    else ++b;
  }
  return out;
}

std::vector<std::int64_t> job_indexes::missing(std::int64_t completions, std::size_t count_max) const {
  std::vector<std::int64_t> out;
  std::int64_t candidate = 0;
  auto fill_up_to = [&](std::int64_t end) {
    for (; candidate < std::min(end, completions) && out.size() < count_max; ++candidate) out.push_back(candidate);
  };
  for (auto& r : ranges_) {
    fill_up_to(r.first);
    candidate = r.last + 1;
  }
  fill_up_to(completions);
  return out;
}

std::string job_indexes::text() const {
  std::string out;
  for (auto& r : ranges_) {
    if (!out.empty()) out += ',';
    out += std::to_string(r.first);
    // Kubernetes writes two neighbours as "1,2".
    if (r.last > r.first) out += fmt::format("{}{}", r.last == r.first + 1 ? ',' : '-', r.last);
  }
  return out;
}

namespace {

std::set<std::string, std::less<>> to_set(api::string_list uids) { return {uids.begin(), uids.end()}; }

bool has_succeeded(corev1::pod pod) noexcept { return pod.status().phase() == "Succeeded"; }

std::set<std::int64_t> indexes_of(const std::vector<api::object_ptr>& pods) {
  std::set<std::int64_t> out;
  for (auto& pod : pods)
    if (auto index = completion_index(*pod)) out.insert(*index);
  return out;
}

} // namespace

job_terms::job_terms(batchv1::job_spec spec)
    : indexed(spec.completion_mode() == "Indexed"), suspended(spec.suspend().value_or(false)),
      replaces_ended_only(spec.pod_failure_policy() || spec.pod_replacement_policy() == "Failed"),
      parallelism(spec.parallelism().value_or(1)), completions(spec.completions()),
      backoff_limit(spec.backoff_limit().value_or(6)),
      backoff_limit_per_index(indexed ? spec.backoff_limit_per_index() : std::nullopt),
      failed_indexes_max(spec.max_failed_indexes()), active_seconds_max(spec.active_deadline_seconds()),
      failure_policy(spec.pod_failure_policy()), success_policy(spec.success_policy()) {}

bool is_finished_job(batchv1::job job) noexcept {
  const auto conditions = job.status().conditions();
  return api::is_condition_true(conditions, "Complete") || api::is_condition_true(conditions, "Failed");
}

bool is_own_job(batchv1::job job) noexcept {
  constexpr std::string_view own = "kubernetes.io/job-controller";
  return job.spec().managed_by().value_or(own) == own;
}

job_census::job_census(api::object_ptr of, std::vector<api::object_ptr> its_pods)
    : job(std::move(of)), terms(job->spec()), pods(std::move(its_pods)),
      noted_succeeded(to_set(status().uncounted_terminated_pods().succeeded())),
      noted_failed(to_set(status().uncounted_terminated_pods().failed())) {
  for (auto& pod : pods) {
    if (api::is_active(*pod)) {
      active.push_back(pod);
      ready += api::is_pod_ready(*pod);
    } else if (pod->deleting() && !api::is_terminal(*pod)) {
      ++terminating;
    }
  }
  count_ended();
  if (!terms.indexed) return;
  std::ranges::stable_sort(pods, {}, [](auto& pod) { return completion_index(*pod).value_or(-1); });
  count_indexes();
  if (terms.backoff_limit_per_index) choose_to_replace();
}

bool job_census::has_failed(corev1::pod pod) const noexcept {
  if (pod.status().phase() == "Failed") return true;
  // What is deleted may disappear before it ever is Failed.
  return !terms.replaces_ended_only && pod.deleting() && !has_succeeded(pod);
}

std::optional<std::int64_t> job_census::index_of(const api::object& pod) const noexcept {
  auto index = completion_index(pod);
  return index && *index < terms.completions.value_or(0) ? index : std::nullopt;
}

void job_census::count_ended() {
  succeeded = status().succeeded() + static_cast<std::int64_t>(noted_succeeded.size());
  failed = status().failed() + static_cast<std::int64_t>(noted_failed.size());
  for (auto& pod : pods) {
    if (!is_tracked(*pod) || (terms.indexed && !index_of(*pod))) continue;
    if (noted_succeeded.contains(pod->uid()) || noted_failed.contains(pod->uid())) continue;
    if (has_succeeded(*pod)) ++succeeded;
    else if (has_failed(*pod)) failed += judge_failure(terms.failure_policy, *pod).counts();
  }
}

bool job_census::fails_index(const api::object& pod) const {
  if (!has_failed(pod)) return false;
  auto verdict = judge_failure(terms.failure_policy, pod);
  if (verdict.what == failure_verdict::action::fail_index) return true;
  return verdict.counts() && index_failures_of(pod).counted >= *terms.backoff_limit_per_index;
}

void job_census::count_indexes() {
  auto completions = terms.completions.value_or(0);
  std::set<std::int64_t> newly_succeeded, newly_failed;
  for (auto& pod : pods) {
    auto index = index_of(*pod);
    if (!index || !is_tracked(*pod)) continue;
    if (has_succeeded(*pod)) newly_succeeded.insert(*index);
    else if (terms.backoff_limit_per_index && fails_index(*pod)) newly_failed.insert(*index);
  }
  // An index can have several pods, but the API accepts only one result for it. The recorded result stays.
  if (terms.backoff_limit_per_index) {
    failed_indexes = job_indexes::parse(status().failed_indexes().value_or(""), completions);
    std::erase_if(newly_succeeded, [&](std::int64_t index) { return failed_indexes->contains(index); });
  }
  succeeded_indexes = noted_indexes = job_indexes::parse(status().completed_indexes(), completions);
  succeeded_indexes.add(job_indexes(newly_succeeded));
  succeeded = succeeded_indexes.size();
  if (!terms.backoff_limit_per_index) return;
  std::erase_if(newly_failed, [&](std::int64_t index) { return succeeded_indexes.contains(index); });
  failed_indexes->add(job_indexes(newly_failed));
}

void job_census::choose_to_replace() {
  auto busy = indexes_of(active);
  for (auto& pod : pods) {
    auto index = index_of(*pod);
    if (!index || !is_tracked(*pod) || !has_failed(*pod)) continue;
    if (busy.contains(*index) || succeeded_indexes.contains(*index) || failed_indexes->contains(*index)) continue;
    auto& chosen = to_replace[*index];
    // The last one knows of all failures before it.
    bool knows_more = !chosen || index_failures_of(*chosen).all() <= index_failures_of(*pod).all();
    if (!chosen || (knows_more && end_of(*chosen) <= end_of(*pod))) chosen = pod;
  }
}

} // namespace troupe::policies::controllers
