#include "policies/controller_manager/disruption/disruption.hpp"
#include "policies/api/editors/policy_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/policy_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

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

namespace {

constexpr auto eviction_lasts = std::chrono::minutes(2); ///< DeletionTimeout of Kubernetes' controller
constexpr std::string_view allowed_condition = "DisruptionAllowed";
/// No budget has such a key, because names contain no slash.
constexpr std::string_view pod_key_prefix = "pod/";

api::group_version_kind kind_of(metav1::owner_reference owner) {
  return api::group_version_kind::parse(owner.api_version(), owner.kind());
}

bool is_apps(metav1::owner_reference owner, std::string_view kind) {
  const auto group = kind_of(owner).group;
  return owner.kind() == kind && (group == "apps" || group == "extensions");
}

/// The controller that decides how many pods there should be.
struct workload {
  std::string_view uid;
  std::int64_t replicas = 0;
};

class budget_turn {
public:
  budget_turn(const disruption_view& view, const api::object& budget, const budget_pods& pods, api::time_point now)
      : view_(view), budget_(budget), now_(now), pods_(pods) {}

  plan run() {
    const auto spec = policyv1::pod_disruption_budget(budget_).spec();
    const auto most = spec.max_unavailable(), least = spec.min_available();
    std::int64_t expected = pods_.count, desired = 0;
    if (most || (least && least->is_string())) {
      auto wanted = wanted_pods();
      if (!wanted) return fail(wanted.error().message());
      expected = *wanted;
      auto part = number_or_share(most ? most : least, expected, rounding::up);
      desired = most ? std::max<std::int64_t>(0, expected - part) : part;
    } else if (least) {
      desired = least->number();
    }
    auto granted = open_grants();
    auto healthy = pods_.healthy;
    for (const auto& grant : granted)
      healthy -= api::is_pod_ready(*selected_pod(grant.key()));
    // Without pods nothing is allowed either: the first ones may come before this looks again.
    auto allowed = expected > 0 ? std::max<std::int64_t>(0, healthy - desired) : 0;
    json::object status(budget_.status(), json::storage_ptr());
    const policyv1::pod_disruption_budget_status_editor editor(status);
    editor.clear_disrupted_pods();
    if (!granted.empty()) editor.set_disrupted_pods(granted);
    editor.set_current_healthy(healthy)
        .set_desired_healthy(desired)
        .set_expected_pods(expected)
        .set_disruptions_allowed(allowed)
        .set_observed_generation(budget_.generation());
    set_allowed(status, {std::string(allowed_condition), allowed > 0 ? "True" : "False",
                         allowed > 0 ? "SufficientPods" : "InsufficientPods", ""});
    if (pods_.count == 0) out_.events.push_back({nullptr, false, "NoPods", "No matching pods found"});
    return write(std::move(status));
  }

private:
  [[nodiscard]] api::object_ptr selected_pod(std::string_view name) const {
    auto pod = view_.pods.find({std::string(budget_.ns()), std::string(name)});
    return pod && pods_.selector.matches(pod->labels()) ? pod : nullptr;
  }

  /// The total number of replicas of the pods' controllers. Pods without a controller do not count.
  error_or<std::int64_t> wanted_pods() {
    std::map<std::string_view, std::int64_t> sizes;
    bool unmanaged = false;
    for (const auto& [reference, group] : pods_.by_controller) {
      const auto& pod = group.example;
      const auto owner = controller_of(*pod);
      unmanaged |= !owner;
      if (!owner) continue;
      const auto found = workload_of(owner);
      if (!found) return failure(fmt::format("found no controllers for pod \"{}\": {}", pod->name(), found.error()));
      sizes[found->uid] = found->replicas;
    }
    if (unmanaged)
      out_.events.push_back({nullptr, true, "UnmanagedPods",
                             "Some selected pods have no controller, so the expected number of pods is too low. To "
                             "count them, set spec.minAvailable to an integer."});
    std::int64_t all = 0;
    for (auto& [uid, size] : sizes)
      all += size;
    return all;
  }

  const api::object* find_owner(const api::object_table& table, metav1::owner_reference owner) const {
    auto found = table.find({std::string(budget_.ns()), std::string(owner.name())});
    return found && found->uid() == owner.uid() ? found.get() : nullptr;
  }

  static tl::unexpected<error> missing(metav1::owner_reference owner) {
    return failure(fmt::format("{} \"{}\" not found", owner.kind(), owner.name()));
  }

  error_or<workload> workload_of(metav1::owner_reference owner) const {
    const bool replicated = owner.kind() == "ReplicationController" && kind_of(owner).group.empty();
    const auto* table = replicated                      ? &view_.replication_controllers
                        : is_apps(owner, "StatefulSet") ? &view_.stateful_sets
                        : is_apps(owner, "Deployment")  ? &view_.deployments
                        : is_apps(owner, "ReplicaSet")  ? &view_.replica_sets
                                                        : nullptr;
    if (!table) return custom_workload(owner);
    const auto* found = find_owner(*table, owner);
    if (!found) return missing(owner);
    if (table == &view_.replica_sets && is_apps(controller_of(*found), "Deployment"))
      return workload_of(controller_of(*found));
    // All four kinds keep their size in the same field.
    return workload{found->uid(), appsv1::replica_set(*found).spec().replicas().value_or(1)};
  }

  error_or<workload> custom_workload(metav1::owner_reference owner) const {
    const auto wanted = kind_of(owner);
    const scalable_type* type = nullptr;
    const api::object* found = nullptr;
    for (const auto& each : view_.custom) {
      if (each.gvk.group != wanted.group || each.gvk.kind != wanted.kind) continue;
      found = find_owner(*each.objects, owner);
      // The table has the object in its stored version, and each version can have another path.
      if (!type || (found && found->api_version() == each.gvk.api_version())) type = &each;
    }
    if (!type) return failure(fmt::format("{} does not implement the scale subresource", owner.kind()));
    if (!found) return missing(owner);
    // The cache loads the bodies within a minute after the CRD gains the subresource.
    if (found->is_partial()) return failure(fmt::format("{} \"{}\" is not loaded yet", owner.kind(), owner.name()));
    const auto* value = schema::value_at(found->body(), type->replicas_path);
    if (!value || !value->is_int64())
      return failure(fmt::format("{} \"{}\" has no replica count", owner.kind(), owner.name()));
    return workload{found->uid(), std::clamp<std::int64_t>(value->get_int64(), 0, INT32_MAX)};
  }

  /// Also updates the message and the observed generation. Returns whether the condition has changed.
  bool set_allowed(json::object& status, const condition_change& change) const {
    const auto generation = policyv1::pod_disruption_budget_status(status).observed_generation();
    const metav1::condition old = condition(status, change.type);
    if (old.status() == change.status && old.reason() == change.reason && old.message() == change.message &&
        old.observed_generation() == generation)
      return false;
    replace_condition(status, change, now_);
    if (generation != 0) status["conditions"].as_array().back().as_object()["observedGeneration"] = generation;
    return true;
  }

  /// Evictions that were granted, and whose pods are still there as if nothing had happened.
  json::object open_grants() {
    json::object still;
    const auto all = policyv1::pod_disruption_budget(budget_).status().disrupted_pods();
    for (const auto& grant : all.document()) {
      const auto pod = selected_pod(grant.key());
      const auto time = all.find(grant.key());
      if (!pod || !time || pod->deleting()) continue;
      if (*time + eviction_lasts <= now_) {
        out_.events.push_back({pod, true, "NotDeleted",
                               fmt::format("PodDisruptionBudget {} allowed the eviction, but the pod was not deleted",
                                           budget_.key().text())});
        continue;
      }
      still[pod->name()] = api::format_time(*time);
      out_.look_again_after(*time + eviction_lasts - now_);
    }
    return still;
  }

  plan fail(const std::string& why) {
    json::object status(budget_.status(), json::storage_ptr());
    policyv1::pod_disruption_budget_status_editor(status).set_disruptions_allowed(0);
    if (set_allowed(status, {std::string(allowed_condition), "False", "SyncFailed", why}))
      out_.events.push_back({nullptr, true, "CalculateExpectedPodCountFailed",
                             "Failed to calculate the number of expected pods: " + why});
    return write(std::move(status));
  }

  plan write(json::object status) {
    if (same_status(status, budget_.status())) {
      out_.events.clear();
      return std::move(out_);
    }
    out_.then(update_status(budgets_type, budget_, std::move(status)));
    return std::move(out_);
  }

  const disruption_view& view_;
  const api::object& budget_;
  api::time_point now_;
  const budget_pods& pods_;
  plan out_;
};

plan reset_disruption_target(const api::object& pod, api::time_point now) {
  plan out;
  if (!disruption_target_key(pod)) return out;
  const auto since = metav1::condition(condition(pod.status(), "DisruptionTarget")).last_transition_time();
  if (since && *since + eviction_lasts > now) {
    out.look_again_after(*since + eviction_lasts - now);
    return out;
  }
  json::object status(pod.status(), json::storage_ptr());
  replace_condition(status, {"DisruptionTarget", "False", "", ""}, now);
  out.then(update_status(pods_type, pod, std::move(status)));
  return out;
}

} // namespace

std::optional<api::object_key> disruption_target_key(const api::object& pod) {
  const metav1::condition target = condition(pod.status(), "DisruptionTarget");
  // The kubelet stops a pod without deleting it.
  if (target.status() != "True" || target.reason() == "TerminationByKubelet" || !api::is_active(pod))
    return std::nullopt;
  return api::object_key{std::string(pod.ns()), fmt::format("{}{}", pod_key_prefix, pod.name())};
}

plan plan_disruption_budget(const disruption_view& view, const api::object_key& key, api::time_point now) {
  if (key.name.starts_with(pod_key_prefix)) {
    const auto pod = view.pods.find({key.ns, key.name.substr(pod_key_prefix.size())});
    return pod ? reset_disruption_target(*pod, now) : plan{};
  }
  auto budget = view.budgets.find(key);
  if (!budget || budget->deleting()) return {};
  budget_tally temporary;
  auto& tally = view.tally ? *view.tally : temporary;
  auto out = budget_turn(view, *budget, tally.pods_of(*budget, view.pods), now).run();
  for (auto& e : out.events)
    if (!e.about) e.about = budget;
  return out;
}

} // namespace troupe::policies::controllers
