#include "policies/scheduler/disruption_budgets.hpp"
#include "policies/api/views/policy_v1.hpp"
#include <algorithm>

namespace troupe::policies::scheduling {

void disruption_budgets::put(const api::object& object) {
  const policyv1::pod_disruption_budget pdb = object;
  budget b{api::label_selector::from(pdb.spec().selector()).value_or(api::label_selector::nothing()),
           pdb.status().disruptions_allowed()};
  for (const auto& [pod, time] : pdb.status().disrupted_pods())
    b.leaving.emplace(pod);
  all_.insert_or_assign(object.key(), std::move(b));
}

std::size_t disruption_budgets::violated_first(std::vector<pod_ptr>& victims) const {
  if (all_.empty()) return 0;
  std::map<const budget*, std::int64_t> left;
  std::set<const pod_info*> violated;
  for (auto& victim : victims)
    for (auto at = all_.lower_bound({victim->key.ns, ""}); at != all_.end() && at->first.ns == victim->key.ns; ++at) {
      auto& b = at->second;
      if (b.leaving.contains(victim->key.name) || !b.selector.matches(victim->object->labels())) continue;
      if (--left.try_emplace(&b, b.allowed).first->second < 0) violated.insert(victim.get());
    }
  std::ranges::stable_partition(victims, [&](auto& v) { return violated.contains(v.get()); });
  return violated.size();
}

} // namespace troupe::policies::scheduling
