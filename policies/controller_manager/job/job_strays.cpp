#include "policies/controller_manager/job/job_strays.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view stray_mark = "pod/";
/// So long a pod may be known before its Job is, where the two are told by different informers.
constexpr api::duration informers_differ_max = std::chrono::seconds(5);

} // namespace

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
