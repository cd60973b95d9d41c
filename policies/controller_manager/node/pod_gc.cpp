#include "policies/controller_manager/node/pod_gc.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::controllers {

namespace {

std::string_view node_of(corev1::pod pod) { return pod.spec().node_name(); }

step at_once(const api::object& pod) {
  auto s = remove(pods_type, pod);
  s.grace_period_seconds = 0;
  return s;
}

/// Whether the node is not ready and an administrator has confirmed that it is shut down.
bool is_shut_down(const api::object* node) { return node && is_out_of_service(*node) && !api::is_node_ready(*node); }

step failed_status(const api::object& pod) {
  auto body = editable(pod);
  corev1::pod_editor(body).status().set_phase("Failed");
  return update(pods_type, std::move(body), "status");
}

/// A lost pod is Failed before it goes, so that its owners and its watchers learn what happened.
step lost_status(const api::object& pod, api::time_point now) {
  auto body = editable(pod);
  const auto status = corev1::pod_editor(body).status();
  if (!api::is_terminal(pod)) status.set_phase("Failed");
  set_condition(status.document(), {"DisruptionTarget", "True", "DeletionByPodGC", "PodGC: node no longer exists"},
                now);
  return update(pods_type, std::move(body), "status");
}

batch surplus(const pod_gc_view& view) {
  batch out;
  std::vector<api::object_ptr> finished;
  for (auto& pod : view.pods)
    if (api::is_terminal(*pod)) finished.push_back(pod);
  auto most = view.config.terminated_pods_max;
  if (most == 0 || finished.size() <= most) return out;
  std::ranges::stable_sort(finished, {}, [](auto& p) { return metadata_of(*p).creation_timestamp(); });
  finished.resize(finished.size() - most);
  for (auto& pod : finished) out.push_back(at_once(*pod));
  return out;
}

} // namespace

bool is_gc_candidate(const api::object& pod, const api::object_table& nodes) {
  const auto node = node_of(pod);
  return pod.deleting() || api::is_terminal(pod) || (!node.empty() && !nodes.find({"", std::string(node)}));
}

missing_nodes observe_missing(const pod_gc_view& view, const missing_nodes& before, api::time_point now) {
  missing_nodes out;
  for (auto& pod : view.pods) {
    auto node = node_of(*pod);
    if (node.empty() || out.contains(node) || view.nodes.find({"", std::string(node)})) continue;
    auto known = before.find(node);
    out.emplace(node, known == before.end() ? now : known->second);
  }
  return out;
}

plan plan_pod_gc(const pod_gc_view& view, const missing_nodes& missing, api::time_point now) {
  plan out;
  batch statuses, removals = surplus(view);
  std::set<std::string> leaving;
  for (auto& s : removals) leaving.insert(s.key.text());
  for (auto& pod : view.pods) {
    if (!leaving.empty() && leaving.contains(pod->key().text())) continue;
    auto node = node_of(*pod);
    auto since = missing.find(node);
    bool lost = since != missing.end() && since->second + view.config.quarantine <= now;
    bool never_bound = pod->deleting() && node.empty();
    if (lost && condition_reason(pod->status(), "DisruptionTarget") != "DeletionByPodGC")
      statuses.push_back(lost_status(*pod, now));
    bool stranded =
        !lost && pod->deleting() && !never_bound && is_shut_down(view.nodes.find({"", std::string(node)}).get());
    if (stranded && !api::is_terminal(*pod)) statuses.push_back(failed_status(*pod));
    if (lost || never_bound || stranded) removals.push_back(at_once(*pod));
  }
  out.then(std::move(statuses));
  out.then(std::move(removals));
  out.look_again_after(view.config.period);
  return out;
}

} // namespace troupe::policies::controllers
