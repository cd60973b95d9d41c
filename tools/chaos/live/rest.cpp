#include "tools/chaos/live/rest.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::tools::chaos::live {

namespace json = api::json;

std::string pending_reason(appsv1::deployment deployment) {
  const auto desired = deployment.spec().replicas().value_or(1);
  const auto status = deployment.status();
  if (status.observed_generation() < deployment.generation())
    return fmt::format("Deployment {} is waiting for its controller: observed generation {} of {}", deployment.name(),
                       status.observed_generation(), deployment.generation());
  if (status.replicas() == desired && status.updated_replicas() == desired && status.available_replicas() == desired)
    return {};
  return fmt::format("Deployment {} needs {} pods and has {} ({} updated, {} available)", deployment.name(), desired,
                     status.replicas(), status.updated_replicas(), status.available_replicas());
}

std::string pending_reason(corev1::pod pod) {
  const auto node = pod.spec().node_name();
  if (pod.deleting())
    return fmt::format("pod {} waits for {} to remove it", pod.name(), node.empty() ? "the API" : node);
  if (node.empty()) return fmt::format("pod {} waits for the scheduler", pod.name());
  if (pod.status().phase() == "Pending") return fmt::format("pod {} waits for {} to start it", pod.name(), node);
  return {};
}

std::vector<std::string> waits_of(const std::vector<std::string>& names, const listed_objects& seen) {
  std::vector<std::string> all;
  auto add = [&](std::string what) {
    if (!what.empty()) all.push_back(std::move(what));
  };
  auto of = [&](const char* what) -> const std::vector<json::object>& {
    static const std::vector<json::object> none;
    auto at = seen.find(what);
    return at == seen.end() ? none : at->second;
  };
  std::map<std::string_view, bool> nodes;
  for (const corev1::node node : of("nodes")) nodes[node.name()] = api::is_node_ready(node);
  for (auto& name : names) {
    auto at = nodes.find(name);
    if (at == nodes.end()) add(fmt::format("node {} has not registered itself", name));
    else if (!at->second) add(fmt::format("node {} is not Ready", name));
  }
  for (const appsv1::deployment deployment : of("deployments")) add(pending_reason(deployment));
  for (const corev1::pod pod : of("pods")) add(pending_reason(pod));
  for (const corev1::config_map map : of("configmaps"))
    if (map.deleting()) add(fmt::format("ConfigMap {} waits for its finalizers", map.name()));
  for (const corev1::namespace_ ns : of("namespaces"))
    if (ns.name().starts_with("churn-")) add(fmt::format("namespace {} has not been deleted", ns.name()));
  return all;
}

namespace {

constexpr std::string_view scheme = "troupe://";

/// Returns the ID and name of each container that the pod's status reports as running.
std::vector<std::pair<std::string, std::string>> reported_running(corev1::pod pod) {
  std::vector<std::pair<std::string, std::string>> out;
  for (const auto status : pod.status().container_statuses()) {
    auto id = status.container_id();
    if (id.starts_with(scheme)) id.remove_prefix(scheme.size());
    if (status.state().running()) out.emplace_back(id, status.name());
  }
  return out;
}

} // namespace

std::vector<std::string> containers_off(const std::vector<json::object>& pods,
                                        const std::vector<actors::runtime::living_container>& running,
                                        const std::vector<std::pair<std::string, std::string>>& instances) {
  std::vector<std::string> out;
  std::set<std::string> wanted;
  auto instance_of = [&](std::string_view node) {
    auto at = std::find_if(instances.begin(), instances.end(), [&](auto& i) { return i.first == node; });
    return at == instances.end() ? std::string() : at->second;
  };
  for (const corev1::pod pod : pods) {
    const auto name = pod.name(), node = pod.spec().node_name();
    if (node.empty() || pod.status().phase() != "Running") continue;
    const auto reported = reported_running(pod);
    if (const auto total = pod.spec().containers().size(); reported.size() < total)
      out.push_back(fmt::format("pod {} waits for {} of its containers", name, total - reported.size()));
    for (auto& [id, called] : reported) {
      wanted.insert(id);
      if (std::none_of(running.begin(), running.end(), [&, id = id](auto& r) {
            return r.id == id && r.instance == instance_of(node) && r.pod_uid == pod.uid();
          }))
        out.push_back(fmt::format("container {} of pod {} is not running on {}", called, name, node));
    }
  }
  for (auto& [node, instance] : instances)
    for (auto& r : running)
      if (r.instance == instance && !wanted.contains(r.id))
        out.push_back(fmt::format("container {} runs on {}, but belongs to no pod", r.id, node));
  return out;
}

} // namespace troupe::tools::chaos::live
