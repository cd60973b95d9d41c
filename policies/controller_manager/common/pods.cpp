#include "policies/controller_manager/common/pods.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cmath>

namespace troupe::policies::controllers {

namespace {

/// Everything that decides about the order, computed once a pod.
struct candidate {
  api::object_ptr pod;
  bool assigned = false;
  int phase = 0;
  bool ready = false;
  std::int64_t cost = 0;
  int related = 0;
  std::optional<api::time_point> ready_time;
  std::int64_t restarts = 0;
  std::optional<api::time_point> created;
};

std::int64_t deletion_cost(const api::object& pod) {
  auto text = annotation_of(pod, "controller.kubernetes.io/pod-deletion-cost");
  return troupe::text::parse_integer<std::int32_t>(text).value_or(0);
}

std::int64_t most_restarts(corev1::pod pod) {
  std::int64_t most = 0;
  for (const auto status : pod.status().container_statuses())
    most = std::max(most, status.restart_count());
  return most;
}

candidate weigh(api::object_ptr pod, const std::map<std::string, int>& related_per_node) {
  candidate c;
  auto node = corev1::pod(*pod).spec().node_name();
  auto phase = corev1::pod(*pod).status().phase();
  c.assigned = !node.empty();
  c.phase = phase == "Running" ? 2 : phase == "Unknown" ? 1 : 0;
  c.ready = api::is_pod_ready(*pod);
  c.cost = deletion_cost(*pod);
  auto related = related_per_node.find(std::string(node));
  c.related = related == related_per_node.end() ? 0 : related->second;
  if (c.ready) c.ready_time = ready_since(*pod);
  c.restarts = most_restarts(*pod);
  c.created = metadata_of(*pod).creation_timestamp();
  c.pod = std::move(pod);
  return c;
}

/// Power of two of an age; -1 for the future.
int magnitude(api::time_point since, api::time_point now) {
  auto age = std::chrono::duration_cast<std::chrono::nanoseconds>(now - since).count();
  return age > 0 ? static_cast<int>(std::log2(static_cast<double>(age))) : -1;
}

/// -1 if `a` goes first: a time that is unset, or the later magnitude; equal magnitudes are decided by uid.
int by_age(const std::optional<api::time_point>& a, const std::optional<api::time_point>& b, const candidate& x,
           const candidate& y, api::time_point now) {
  if (a == b) return 0;
  if (!a || !b) return !a ? -1 : 1;
  auto difference = magnitude(*a, now) - magnitude(*b, now);
  if (difference == 0) difference = x.pod->uid().compare(y.pod->uid());
  return difference;
}

bool goes_first(const candidate& x, const candidate& y, api::time_point now) {
  if (x.assigned != y.assigned) return !x.assigned;
  if (x.phase != y.phase) return x.phase < y.phase;
  if (x.ready != y.ready) return !x.ready;
  if (x.cost != y.cost) return x.cost < y.cost;
  if (x.related != y.related) return x.related > y.related;
  if (auto order = by_age(x.ready_time, y.ready_time, x, y, now)) return order < 0;
  if (x.restarts != y.restarts) return x.restarts > y.restarts;
  if (auto order = by_age(x.created, y.created, x, y, now)) return order < 0;
  return x.pod->key() < y.pod->key();
}

} // namespace

bool is_out_of_service(corev1::node node) noexcept {
  return bool(
      node.spec().taints().find_if([](auto taint) { return taint.key() == "node.kubernetes.io/out-of-service"; }));
}

std::optional<api::time_point> ready_since(corev1::pod pod) noexcept {
  return api::find_condition(pod.status().conditions(), "Ready").last_transition_time();
}

bool is_available(corev1::pod pod, std::int64_t min_ready_seconds, api::time_point now) noexcept {
  if (!api::is_pod_ready(pod)) return false;
  if (min_ready_seconds == 0) return true;
  auto since = ready_since(pod);
  return since && *since + std::chrono::seconds(min_ready_seconds) <= now;
}

void requeue_when_available(plan& out, corev1::pod pod, std::int64_t min_ready_seconds, api::time_point now) {
  const auto since = min_ready_seconds != 0 && api::is_pod_ready(pod) ? ready_since(pod) : std::nullopt;
  if (since && !is_available(pod, min_ready_seconds, now))
    out.look_again_after(*since + std::chrono::seconds(min_ready_seconds) - now);
}

step pod_creation(const api::object_ptr& owner, json::object pod) {
  auto out = create(pods_type, std::move(pod));
  out.on_success = event{owner, false, "SuccessfulCreate", "Created pod: {name}"};
  out.on_failure = event{owner, true, "FailedCreate", "Error creating: {error}"};
  return out;
}

step pod_deletion(const api::object_ptr& owner, const api::object& pod) {
  auto out = remove(pods_type, pod);
  out.on_success = event{owner, false, "SuccessfulDelete", "Deleted pod: " + std::string(pod.name())};
  out.on_failure = event{owner, true, "FailedDelete", "Error deleting: {error}"};
  return out;
}

void sort_for_deletion(std::vector<api::object_ptr>& pods, const std::map<std::string, int>& related_per_node,
                       api::time_point now) {
  std::vector<candidate> candidates;
  candidates.reserve(pods.size());
  for (auto& pod : pods) candidates.push_back(weigh(pod, related_per_node));
  std::ranges::stable_sort(candidates, [now](auto& x, auto& y) { return goes_first(x, y, now); });
  for (std::size_t i = 0; i < pods.size(); ++i) pods[i] = std::move(candidates[i].pod);
}

} // namespace troupe::policies::controllers
