#include "policies/volumes/interface/job_admission.hpp"
#include "policies/framework/invariant.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

namespace {

bool job_scopes_conflict(const job_scope& a, const job_scope& b) {
  if (a.kind == job_class::exclusive || b.kind == job_class::exclusive) return true;
  if (!a.ns.empty() && !b.ns.empty() && a.ns != b.ns) return false;
  if (a.kind != job_class::restore && b.kind != job_class::restore) return true;
  return std::ranges::find_first_of(a.claims, b.claims) != a.claims.end();
}

bool excludes_job(const queued_job& holder, const job_scope& waiter) {
  if (holder.phase == job_phase::waiting) return false;
  // The caller of a stopped job can hang in a request to the destination, and a restore must not wait for that.
  if (holder.phase == job_phase::stopped && waiter.kind == job_class::restore) return false;
  return job_scopes_conflict(holder.scope, waiter);
}

/// Applies each decision to a copy of the queue, so that the next waiting job sees it.
class job_admission_pass {
public:
  job_admission_pass(std::span<const queued_job> queue, std::size_t regular_slots)
      : jobs_(queue.begin(), queue.end()), regular_slots_(regular_slots) {}

  job_admission run() {
    for (const auto position : waiting_order())
      consider(position);
    return result_;
  }

private:
  /// A job that has yielded waits behind new ones, but only for as long as it has run.
  [[nodiscard]] std::vector<std::size_t> waiting_order() const {
    std::vector<std::size_t> order;
    for (std::size_t i = 0; i < jobs_.size(); ++i)
      if (jobs_[i].phase == job_phase::waiting) order.push_back(i);
    std::ranges::stable_sort(order, {}, [this](std::size_t i) {
      return std::pair(std::min(jobs_[i].scope.kind, job_class::regular), jobs_[i].longest_run - jobs_[i].elapsed);
    });
    return order;
  }

  [[nodiscard]] std::size_t count(job_class kind, job_phase phase) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(jobs_, [=](const auto& each) { return each.scope.kind == kind && each.phase == phase; }));
  }

  [[nodiscard]] bool has_free_slot(job_class kind) const {
    if (kind == job_class::cleanup) return true;
    const auto slots = kind == job_class::restore ? restore_slots : regular_slots_;
    return count(kind, job_phase::running) + count(kind, job_phase::stopping) < slots;
  }

  [[nodiscard]] bool can_yield(std::size_t position) const {
    return jobs_[position].scope.kind == job_class::regular && jobs_[position].phase == job_phase::running;
  }

  void yield(std::size_t position) {
    invariant(can_yield(position), "only a running regular job yields");
    jobs_[position].phase = job_phase::stopping;
    result_.yield.push_back(position);
  }

  void consider(std::size_t position) {
    auto& waiter = jobs_[position];
    std::vector<std::size_t> holders;
    for (std::size_t i = 0; i < jobs_.size(); ++i)
      if (excludes_job(jobs_[i], waiter.scope)) holders.push_back(i);
    const bool has_slot = has_free_slot(waiter.scope.kind);
    if (holders.empty() && has_slot) {
      waiter.phase = job_phase::running;
      waiter.elapsed = {};
      result_.start.push_back(position);
    } else if (holders.empty() && waiter.scope.kind == job_class::regular) {
      free_slot_for(waiter);
    } else if (has_slot && waiter.scope.kind == job_class::restore) {
      yield_to_restore(holders);
    }
  }

  /// If the restore had to wait anyway, the jobs would start again and yield in a loop.
  void yield_to_restore(const std::vector<std::size_t>& holders) {
    if (std::ranges::any_of(holders, [this](std::size_t i) { return jobs_[i].scope.kind != job_class::regular; }))
      return;
    for (const auto position : holders)
      if (can_yield(position)) yield(position);
  }

  void free_slot_for(const queued_job& waiter) {
    if (count(job_class::regular, job_phase::stopping) > 0) return;
    std::optional<std::size_t> youngest;
    for (std::size_t i = 0; i < jobs_.size(); ++i)
      if (can_yield(i) && (!youngest || jobs_[i].elapsed <= jobs_[*youngest].elapsed)) youngest = i;
    if (!youngest) invariant_failed("a slot that is not free has a job");
    const auto slice = std::max<std::chrono::milliseconds>(job_time_slice, 2 * waiter.longest_run);
    const auto remaining = slice - jobs_[*youngest].elapsed;
    if (remaining.count() <= 0)
      yield(*youngest);
    else
      result_.recheck_after = std::min(remaining, result_.recheck_after.value_or(remaining));
  }

  std::vector<queued_job> jobs_;
  std::size_t regular_slots_;
  job_admission result_;
};

} // namespace

std::size_t regular_slots_of_node(std::uint64_t memory_bytes) {
  return static_cast<std::size_t>(std::clamp<std::uint64_t>(memory_bytes >> 31, 2, 4));
}

job_admission admit_jobs(std::span<const queued_job> queue, std::size_t regular_slots) {
  invariant(regular_slots >= 2, "one slot is never taken from its job");
  return job_admission_pass(queue, regular_slots).run();
}

} // namespace troupe::policies::cluster
