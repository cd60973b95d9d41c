#include "policies/kubelet/node/shutdown.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>

namespace troupe::policies::node {

namespace {
constexpr std::int64_t critical_priority = 2'000'000'000;
} // namespace

std::vector<shutdown_grace> shutdown_graces(std::int64_t seconds, std::int64_t critical) {
  std::vector<shutdown_grace> out;
  critical = std::min(critical, seconds);
  if (seconds > critical) out.push_back({0, seconds - critical});
  if (critical > 0) out.push_back({critical_priority, critical});
  return out;
}

std::vector<shutdown_group> shutdown_groups(const std::vector<shutdown_grace>& graces,
                                            const std::vector<api::object_ptr>& pods) {
  std::vector<shutdown_group> out;
  for (auto& g : graces)
    out.push_back({g.seconds, {}});
  if (out.empty()) return out;
  for (auto& pod : pods) {
    const auto priority = corev1::pod(*pod).spec().priority().value_or(0);
    auto above = std::ranges::upper_bound(graces, priority, {}, &shutdown_grace::priority);
    // Who ranks below all of them ends with the lowest.
    auto at = std::max<std::ptrdiff_t>(0, above - graces.begin() - 1);
    out[static_cast<std::size_t>(at)].pods.push_back(pod);
  }
  std::erase_if(out, [](auto& group) { return group.pods.empty(); });
  return out;
}

} // namespace troupe::policies::node
