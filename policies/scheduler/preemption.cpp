#include "policies/scheduler/preemption.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include <algorithm>

namespace troupe::policies::scheduling {

namespace {

constexpr std::size_t candidates_min = 100;

struct candidate {
  const node_info* node;
  std::vector<pod_ptr> victims; ///< by importance, most important first
  std::size_t violations = 0;   ///< victims for which a disruption budget has no room
};

/// Orders pods by descending priority, and then by start time.
bool more_important(const pod_ptr& a, const pod_ptr& b) {
  if (a->priority != b->priority) return a->priority > b->priority;
  auto sa = a->start_time, sb = b->start_time;
  if (sa.has_value() != sb.has_value()) return !sb;
  return sa != sb ? sa < sb : a->key < b->key;
}

/// Removes all pods of lower priority, then takes back as many as still fit, first those that a disruption budget
/// protects, of each kind the important ones first. On success the rest are the victims; otherwise the status says why
/// the node does not do.
status select_victims(const algorithm& how, const cycle& c, plugin_set skipped, candidate& to) {
  auto& node = *to.node;
  std::vector<pod_ptr> lower;
  for (auto& [key, p] : node.pods())
    if (p->priority < c.pod.priority) lower.push_back(p);
  if (lower.empty())
    return status(code::unschedulable_and_unresolvable, "No preemption victims found for incoming pod");
  auto trial = node;
  for (auto& p : lower)
    trial.remove(*p);
  if (auto s = how.filter_with_nominated(c, trial, skipped, nullptr); !s.ok()) return s;
  std::sort(lower.begin(), lower.end(), more_important);
  auto guarded = c.all.budgets.violated_first(lower);
  for (std::size_t i = 0; i < lower.size(); ++i) {
    trial.add(lower[i]);
    if (how.filter_with_nominated(c, trial, skipped, nullptr).ok()) continue;
    trial.remove(*lower[i]);
    to.victims.push_back(lower[i]);
    if (i < guarded) ++to.violations;
  }
  std::sort(to.victims.begin(), to.victims.end(), more_important);
  return {};
}

std::int64_t priority_sum(const candidate& c) {
  std::int64_t sum = 0; // Shifted, so that many pods of negative priority do not look better than few.
  for (auto& v : c.victims)
    sum += v->priority + (std::int64_t{1} << 31);
  return sum;
}

/// The earliest start among the victims of the highest priority.
std::optional<api::time_point> earliest_start(const candidate& c) {
  auto out = c.victims.front()->start_time;
  for (auto& v : c.victims)
    if (v->priority == c.victims.front()->priority) out = std::min(out, v->start_time);
  return out;
}

bool hurts_less(const candidate& a, const candidate& b) {
  if (a.violations != b.violations) return a.violations < b.violations;
  auto pa = a.victims.front()->priority, pb = b.victims.front()->priority;
  if (pa != pb) return pa < pb;
  auto sa = priority_sum(a), sb = priority_sum(b);
  if (sa != sb) return sa < sb;
  if (a.victims.size() != b.victims.size()) return a.victims.size() < b.victims.size();
  return earliest_start(a) > earliest_start(b);
}

code code_on(const diagnosis& why, std::string_view node) {
  for (auto& [n, s] : why.rejected)
    if (n->name() == node) return s.what();
  return why.absent.ok() ? code::unschedulable : why.absent.what();
}

bool waits_for_victims(const pod_info& pod, const cluster& all, const diagnosis& why) {
  if (pod.nominated_node.empty()) return false;
  if (code_on(why, pod.nominated_node) == code::unschedulable_and_unresolvable) return false;
  auto* node = all.find(pod.nominated_node);
  return node && std::any_of(node->pods().begin(), node->pods().end(),
                             [&](auto& p) { return p.second->deleting && p.second->priority < pod.priority; });
}

} // namespace

preemption_result preempt(const algorithm& how, const pod_info& pod, const cluster& all, const diagnosis& why,
                          std::mt19937_64& chance) {
  preemption_result out;
  if (!pod.preempts) {
    out.message = "preemption: not eligible due to preemptionPolicy=Never.";
    return out;
  }
  if (waits_for_victims(pod, all, why)) {
    out.message = "preemption: not eligible due to a terminating pod on the nominated node.";
    out.waiting = true;
    return out;
  }
  std::vector<const node_info*> potential;
  for (auto& [node, s] : why.rejected)
    if (s.what() == code::unschedulable) potential.push_back(node);

  diagnosis left;
  left.nodes = why.nodes;
  left.absent = status(code::unschedulable_and_unresolvable, "Preemption is not helpful for scheduling");
  cycle c{pod, all, {}, {}};
  diagnosis again;
  if (!how.pre_filter(c, again)) {
    out.message = "preemption: " + left.text();
    return out;
  }
  auto wanted = std::max(candidates_min, potential.size() / 10);
  auto offset = potential.empty() ? 0 : chance() % potential.size();
  std::optional<candidate> best;
  bool any_spares = false; // Enough candidates are enough only if one of them violates no budget.
  for (std::size_t i = 0, found = 0; i < potential.size() && (found < wanted || !any_spares); ++i) {
    candidate next{potential[(offset + i) % potential.size()], {}};
    auto s = select_victims(how, c, again.skipped, next);
    if (!s.ok() || next.victims.empty()) {
      left.rejected.emplace_back(next.node, std::move(s));
      continue;
    }
    ++found;
    any_spares |= next.violations == 0;
    if (!best || hurts_less(next, *best)) best = std::move(next);
  }
  if (best) {
    out.node = best->node->name();
    out.victims = std::move(best->victims);
  } else {
    out.message = "preemption: " + left.text();
  }
  return out;
}

namespace {

corev1::pod_condition pending_resize_of(const pod_info& pod) {
  return api::find_condition(corev1::pod(*pod.object).status().conditions(), "PodResizePending");
}

/// A pod does not hold the resources of a pending resize, so no other pod is deleted to make up for them.
resource_amounts granted_requests(const pod_info& info) {
  if (!pending_resize_of(info)) return info.requests;
  const corev1::pod pod = *info.object;
  const auto granted = [](api::list_view<corev1::container> specs, api::list_view<corev1::container_status> statuses) {
    api::json::array out(specs.document(), api::json::storage_ptr());
    for (auto& container : out) {
      const auto status =
          statuses.find_if([&](auto each) { return each.name() == corev1::container(container).name(); });
      if (status.resources()) corev1::container_editor(container.as_object()).set_resources(status.resources());
    }
    return out;
  };
  api::json::object spec(pod.spec().document(), api::json::storage_ptr());
  const corev1::pod_spec_editor editor(spec);
  editor.set_containers(granted(pod.spec().containers(), pod.status().container_statuses()));
  editor.set_init_containers(granted(pod.spec().init_containers(), pod.status().init_container_statuses()));
  if (pod.spec().resources() && pod.status().resources()) editor.set_resources(pod.status().resources());
  return pod_requests(spec, missing_requests::count_as_zero);
}

} // namespace

bool may_preempt_for_resize(const pod_info& pod) {
  if (!pod.preempts || pod.deleting) return false;
  const auto pending = pending_resize_of(pod);
  return pending.reason() == "Deferred" &&
         (pending.observed_generation() == 0 || pending.observed_generation() == pod.object->generation());
}

std::vector<pod_ptr> resize_victims(const pod_info& pod, const cluster& all) {
  const auto* node = all.find(pod.node_name);
  if (!node || !node->object() || !may_preempt_for_resize(pod)) return {};
  if (!corev1::node(*node->object()).spec().pod_preemption_policy().disable_resize_preemption().empty()) return {};
  // Deleting a mirror pod does not stop its static pod.
  const auto is_candidate = [&](const auto& entry) {
    return entry.second->priority < pod.priority &&
           !entry.second->object->annotations().contains("kubernetes.io/config.mirror");
  };
  if (std::ranges::none_of(node->pods(), is_candidate)) return {};

  auto spare = node->allocatable();
  spare.subtract(pod.requests);
  std::vector<pod_ptr> candidates, victims;
  for (const auto& entry : node->pods()) {
    if (entry.first == pod.key || entry.second->deleting) continue;
    is_candidate(entry) ? candidates.push_back(entry.second) : spare.subtract(granted_requests(*entry.second));
  }
  const auto granted = granted_requests(pod);
  const auto has_room_for = [&](const resource_amounts& other) {
    return (pod.requests.milli_cpu <= granted.milli_cpu || other.milli_cpu <= spare.milli_cpu) &&
           (pod.requests.memory <= granted.memory || other.memory <= spare.memory);
  };
  if (!has_room_for({})) return {};
  std::ranges::sort(candidates, more_important);
  static_cast<void>(all.budgets.violated_first(candidates));
  for (const auto& candidate : candidates) {
    const auto requests = granted_requests(*candidate);
    has_room_for(requests) ? spare.subtract(requests) : victims.push_back(candidate);
  }
  return victims;
}

} // namespace troupe::policies::scheduling
