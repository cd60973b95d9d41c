#include "policies/controller_manager/job/job.hpp"
#include "policies/api/editors/batch_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/job/job_scale.hpp"
#include "policies/controller_manager/job/job_status.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <iterator>

namespace troupe::policies::controllers {

namespace {

step untrack(const api::object& pod) {
  auto body = editable(pod);
  end_tracking(body);
  return update(pods_type, std::move(body));
}

/// Whether two statuses differ at most in how many pods are there at the moment.
bool same_record(const json::object& a, const json::object& b) {
  auto lasting = [](const json::object& status) {
    json::object out(status, json::storage_ptr());
    batchv1::job_status_editor(out).clear_active().clear_ready().clear_terminating();
    return out;
  };
  return same_status(lasting(a), lasting(b));
}

/// One turn of work on one Job that is not finished.
class job_turn {
public:
  job_turn(job_census census, const job_failures& failures, api::time_point now)
    : census_(std::move(census)), failures_(failures), now_(now) {
    progress_.active = static_cast<std::int64_t>(census_.active.size());
    progress_.ready = census_.ready;
    progress_.terminating = census_.terminating;
  }

  plan run() {
    progress_.outcome = job_outcome_of(census_, now_);
    if (progress_.outcome) {
      stop(census_.active);
    } else {
      if (!census_.job->deleting()) scale();
      if (is_done()) progress_.outcome = {true, "CompletionsReached", "Reached expected number of succeeded pods"};
    }
    write();
    return std::move(out_);
  }

private:
  bool is_done() const {
    return census_.succeeded >= census_.terms.completions.value_or(1) && progress_.active == 0;
  }

  void stop(const std::vector<api::object_ptr>& pods) {
    batch removals;
    for (auto& pod : pods) {
      removals.push_back(pod_deletion(census_.job, *pod));
      touched_.insert(pod->uid());
      progress_.ready -= api::is_pod_ready(*pod);
    }
    auto count = static_cast<std::int64_t>(pods.size());
    progress_.active -= count;
    progress_.terminating += count;
    if (count > 0) out_.reason = fmt::format("stops {} pods", count);
    changes_.push_back(std::move(removals));
  }

  void scale() {
    progress_.scaled = true;
    auto scaling = scale_job(census_, failures_, now_);
    if (scaling.wait) out_.look_again_after(*scaling.wait);
    // Without finalizer they are no failures.
    batch uncounted;
    for (auto& pod : scaling.surplus)
      if (is_tracked(*pod)) uncounted.push_back(untrack(*pod));
    changes_.push_back(std::move(uncounted));
    stop(scaling.surplus);
    create_pods(scaling.orders);
  }

  void create_pods(const std::vector<job_pod_order>& orders) {
    if (orders.empty()) return;
    std::vector<step> steps;
    for (auto& order : orders) steps.push_back(pod_creation(census_.job, job_pod(*census_.job, order)));
    std::ranges::move(slow_start(std::move(steps)), std::back_inserter(changes_));
    created_ = static_cast<std::int64_t>(orders.size());
    progress_.active += created_;
    out_.reason = fmt::format("creates {} pods", orders.size());
  }

  void write() {
    auto record = record_job(census_, progress_, now_);
    batch releases;
    // What was changed a moment ago has another version by now; its turn comes.
    for (auto& pod : record.released)
      if (!touched_.contains(pod->uid())) releases.push_back(untrack(*pod));
    auto& stored = census_.job->status();
    // Where no pod can be made for a long time, ended ones are counted all the same.
    bool noted = same_record(record.status, stored);
    if (noted) out_.then(std::move(releases));
    for (auto& b : changes_) out_.then(std::move(b));
    watch_deadline(record.status);
    if (!same_status(record.status, stored)) write_status(std::move(record));
    if (!noted) out_.then(std::move(releases));
    if (out_.reason.empty()) out_.reason = "counts pods";
  }

  void write_status(job_record record) {
    if (created_ > 0) {
      auto without = record.status;
      batchv1::job_status_editor(without).set_active(progress_.active - created_);
      if (!same_status(without, census_.job->status()))
        out_.after_failure = [s = update_status(jobs_type, *census_.job, std::move(without))](const error&) {
          return batch{s};
        };
    }
    auto s = update_status(jobs_type, *census_.job, std::move(record.status));
    if (!record.events.empty()) {
      s.on_success = std::move(record.events.back());
      record.events.pop_back();
    }
    std::ranges::move(record.events, std::back_inserter(out_.events));
    out_.then(std::move(s));
  }

  void watch_deadline(batchv1::job_status status) {
    auto start = status.start_time();
    auto deadline = start && !progress_.outcome ? job_deadline(census_, *start) : std::nullopt;
    if (deadline) out_.look_again_after(std::max(*deadline - now_, api::duration{}));
  }

  job_census census_;
  const job_failures& failures_;
  api::time_point now_;
  job_progress progress_;
  std::vector<batch> changes_;              ///< of pods that come or go
  std::set<std::string_view> touched_;      ///< uids of the pods in them
  std::int64_t created_ = 0;
  plan out_;
};

/// Adopted pods are tracked from then on, released ones no longer.
claims claim_job_pods(const api::object& job, const api::label_selector& selector, const api::object_table& pods) {
  auto out = claim({job, "batch/v1", "Job"}, pods_type, selector, owned_and_orphans(pods, job));
  for (auto& change : out.changes) {
    const auto owners = corev1::pod(change.body).metadata().owner_references();
    bool ours = std::ranges::any_of(owners, [&](auto owner) { return owner.uid() == job.uid(); });
    (ours ? begin_tracking : end_tracking)(change.body);
  }
  return out;
}

/// A finished Job goes when its time to live is over, and its pods before it.
plan plan_finished_job(const api::object& job, api::time_point now) {
  plan out;
  const auto lifetime = batchv1::job(job).spec().ttl_seconds_after_finished();
  if (!lifetime || job.deleting()) return out;
  const auto conditions = batchv1::job(job).status().conditions();
  const auto end =
      api::find_condition(conditions, api::is_condition_true(conditions, "Complete") ? "Complete" : "Failed");
  const auto finished = end.last_transition_time();
  if (!finished) return out;
  auto expiry = *finished + std::chrono::seconds(*lifetime);
  if (now < expiry) {
    out.look_again_after(expiry - now);
    return out;
  }
  auto s = remove(jobs_type, job);
  s.policy = propagation::foreground;
  // Somebody may just be giving it more time.
  if (job.revision() > 0) s.resource_version = std::to_string(job.revision());
  out.then(std::move(s));
  out.reason = "removes a finished job";
  return out;
}

constexpr std::string_view stray_mark = "pod/";
/// So long a pod may be known before its Job is, where the two are told by different informers.
constexpr api::duration informers_differ_max = std::chrono::seconds(5);

} // namespace

plan plan_job(const job_view& view, const api::object_key& key, job_memory& memory, api::time_point now) {
  auto job = view.jobs.find(key);
  if (!job || is_finished_job(*job)) {
    memory.erase(key);
    return job ? plan_finished_job(*job, now) : plan{};
  }
  if (!is_own_job(*job)) return {};
  auto selector = api::label_selector::from(batchv1::job(*job).spec().selector());
  if (!selector) return {};
  auto pods = claim_job_pods(*job, *selector, view.pods);
  if (!pods.changes.empty()) {
    plan out;
    out.then(std::move(pods.changes));
    out.reason = "adopts and releases";
    return out;
  }
  job_census census(job, std::move(pods.owned));
  auto& failures = memory[key];
  note_failures(failures, census);
  return job_turn(std::move(census), failures, now).run();
}

api::object_key stray_pod_key(const api::object& pod) {
  return {std::string(pod.ns()), std::string(stray_mark) + std::string(pod.name())};
}

bool is_stray_pod_key(const api::object_key& key) noexcept { return key.name.starts_with(stray_mark); }

bool is_stray_pod(const job_view& view, const api::object& pod) {
  if (!is_tracked(pod)) return false;
  const auto owner = controller_of(pod);
  if (!owner) return true;
  if (owner.kind() != "Job" || !owner.api_version().starts_with("batch/")) return false;
  auto job = view.jobs.find({std::string(pod.ns()), std::string(owner.name())});
  if (!job || job->uid() != owner.uid()) return true;
  return is_own_job(*job) && is_finished_job(*job);
}

plan plan_stray_pod(const job_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto pod = view.pods.find({key.ns, key.name.substr(stray_mark.size())});
  if (!pod || !is_stray_pod(view, *pod)) return out;
  auto created = metadata_of(*pod).creation_timestamp();
  if (created && now < *created + informers_differ_max) {
    out.look_again_after(*created + informers_differ_max - now);
    return out;
  }
  auto body = editable(*pod);
  end_tracking(body);
  out.then(update(pods_type, std::move(body)));
  out.reason = "releases a pod that has no Job";
  return out;
}

} // namespace troupe::policies::controllers
