#include "policies/controller_manager/disruption/budget_tally.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/policy_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

bool counts_the_same(const api::object& a, const api::object& b) {
  return a.deleting() == b.deleting() && api::is_pod_ready(a) == api::is_pod_ready(b) &&
         text::equal_json(a.labels(), b.labels()) &&
         text::equal_json(controller_of(a).document(), controller_of(b).document());
}

} // namespace

budget_pods::budget_pods(const api::object& budget, const api::object_table& pods)
    : selector(api::label_selector::from(policyv1::pod_disruption_budget(budget).spec().selector())
                   .value_or(api::label_selector::nothing())) {
  for_each_in(pods, std::string(budget.ns()), [this](const api::object_ptr& pod) { add(pod, 1); });
}

bool budget_pods::add(const api::object_ptr& pod, std::int64_t sign) {
  if (!pod || !selector.matches(pod->labels())) return false;
  count += sign;
  if (!pod->deleting() && api::is_pod_ready(*pod)) healthy += sign;
  const auto owner = controller_of(*pod);
  const auto key = fmt::format("{} {} {} {}", owner.name(), owner.kind(), owner.api_version(), owner.uid());
  const auto group = by_controller.try_emplace(key, owner_group{0, pod}).first;
  group->second.count += sign;
  if (group->second.count == 0) by_controller.erase(group);
  return true;
}

const budget_pods& budget_tally::pods_of(const api::object& budget, const api::object_table& pods) {
  return budgets_.try_emplace(budget.key(), budget, pods).first->second;
}

std::vector<api::object_key> budget_tally::pod_changed(const api::object_ptr& before, const api::object_ptr& after,
                                                       const api::object_table& budgets) {
  std::vector<api::object_key> out;
  if (budgets.empty() || (before && after && counts_the_same(*before, *after))) return out;
  for_each_in(budgets, std::string((after ? after : before)->ns()), [&](const api::object_ptr& budget) {
    const auto known = budgets_.find(budget->key());
    if (known == budgets_.end()) return out.push_back(budget->key());
    const bool was_selected = known->second.add(before, -1), is_selected = known->second.add(after, 1);
    if (was_selected || is_selected) out.push_back(known->first);
  });
  return out;
}

} // namespace troupe::policies::controllers
