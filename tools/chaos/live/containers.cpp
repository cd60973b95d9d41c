#include "tools/chaos/live/containers.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::tools::chaos::live {

namespace json = api::json;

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
