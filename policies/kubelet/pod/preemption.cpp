#include "policies/kubelet/pod/preemption.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::node {

namespace {

using missing_amounts = std::map<std::string, std::int64_t>;

missing_amounts after_stopping(missing_amounts missing, std::span<const api::object_ptr> pods) {
  for (auto& [resource, amount] : missing)
    for (const auto& pod : pods)
      if (amount > 0) amount -= held_amount(pod, resource);
  std::erase_if(missing, [](const auto& each) { return each.second <= 0; });
  return missing;
}

/// The best victim leaves the smallest share of each shortage. Smaller requests break a tie.
auto victim_rank(const api::object_ptr& pod, const missing_amounts& missing) {
  double left = 0;
  for (const auto& [resource, amount] : after_stopping(missing, {&pod, 1}))
    left += std::pow(static_cast<double>(amount) / static_cast<double>(missing.at(resource)), 2);
  return std::tuple(left, held_amount(pod, "memory"), held_amount(pod, "cpu"));
}

bool may_preempt(corev1::pod critical, corev1::pod other) {
  const auto own = critical.spec().priority(), theirs = other.spec().priority();
  return !is_critical(other) || (own && theirs && *own > *theirs);
}

} // namespace

error_or<std::vector<api::object_ptr>> pods_to_preempt(corev1::pod critical, std::span<const api::object_ptr> running,
                                                       std::span<const resource_shortage> shortages) {
  missing_amounts needed;
  for (const auto& each : shortages)
    needed[each.name] = each.requested - (each.capacity - each.used);
  std::vector<api::object_ptr> candidates, victims;
  for (const auto& pod : running)
    if (may_preempt(critical, *pod)) candidates.push_back(pod);
  std::string unmet;
  for (const auto& [resource, amount] : after_stopping(needed, candidates))
    unmet += fmt::format("(res: {}, q: {}), ", resource, amount);
  if (!unmet.empty())
    return failure(fmt::format("preemption: error finding a set of pods to preempt: no set of running pods "
                               "found to reclaim resources: [{}]",
                               unmet));
  for (const auto qos : {qos_class::guaranteed, qos_class::burstable, qos_class::best_effort}) {
    const auto in_class = [qos](const api::object_ptr& pod) { return qos_of(*pod) == qos; };
    std::vector<api::object_ptr> members;
    std::ranges::copy_if(candidates, std::back_inserter(members), in_class);
    std::erase_if(candidates, in_class);
    auto missing = after_stopping(after_stopping(needed, victims), candidates);
    while (!missing.empty() && !members.empty()) {
      const auto best =
          std::ranges::min_element(members, {}, [&](const auto& pod) { return victim_rank(pod, missing); });
      missing = after_stopping(missing, {&*best, 1});
      victims.push_back(*best);
      members.erase(best);
    }
  }
  return victims;
}

} // namespace troupe::policies::node
