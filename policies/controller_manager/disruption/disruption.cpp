#include "policies/controller_manager/disruption/disruption.hpp"
#include "policies/api/editors/policy_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/framework/controller/condition.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::policies::controllers {

namespace {

constexpr auto eviction_lasts = std::chrono::minutes(2); ///< DeletionTimeout of Kubernetes' controller
constexpr std::string_view allowed_condition = "DisruptionAllowed";

class budget_turn {
public:
  budget_turn(const disruption_view& view, const api::object& budget, api::time_point now)
      : view_(view), budget_(budget), now_(now) {
    for_each_in(view.pods, std::string(budget.ns()), [this](const api::object_ptr& pod) {
      if (protects(budget_, *pod)) pods_.push_back(pod);
    });
  }

  plan run() {
    const auto spec = policyv1::pod_disruption_budget(budget_).spec();
    const auto most = spec.max_unavailable(), least = spec.min_available();
    std::int64_t expected = std::ssize(pods_), desired = 0;
    if (most || (least && least->is_string())) {
      auto wanted = wanted_pods();
      if (!wanted) return fail(wanted.error());
      expected = *wanted;
      auto part = number_or_share(most ? most : least, expected, rounding::up);
      desired = most ? std::max<std::int64_t>(0, expected - part) : part;
    } else if (least) {
      desired = least->number();
    }
    auto granted = open_grants();
    std::int64_t healthy = 0;
    for (auto& pod : pods_)
      healthy += !pod->deleting() && !granted.contains(pod->name()) && api::is_pod_ready(*pod);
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
    set_condition(status, {std::string(allowed_condition), allowed > 0 ? "True" : "False",
                           allowed > 0 ? "SufficientPods" : "InsufficientPods", ""}, now_);
    if (pods_.empty()) out_.events.push_back({nullptr, false, "NoPods", "No matching pods found"});
    return write(std::move(status));
  }

private:
  /// How many pods the controllers of the present ones want altogether. Pods without a controller do not count.
  tl::expected<std::int64_t, std::string> wanted_pods() const {
    std::map<std::string_view, std::int64_t> sizes; // By the uid of who tells it.
    for (auto& pod : pods_) {
      const auto owner = controller_of(*pod);
      if (!owner) continue;
      auto* sized = sized_owner(owner);
      if (!sized) return tl::unexpected(fmt::format("found no controllers for pod \"{}\"", pod->name()));
      // All four kinds keep their size in the same field.
      sizes[sized->uid()] = appsv1::replica_set(*sized).spec().replicas().value_or(1);
    }
    std::int64_t all = 0;
    for (auto& [uid, size] : sizes) all += size;
    return all;
  }

  const api::object* sized_owner(metav1::owner_reference owner) const {
    auto kind = owner.kind();
    auto among = [&](const api::object_table& table) -> const api::object* {
      auto found = table.find({std::string(budget_.ns()), std::string(owner.name())});
      return found && found->uid() == owner.uid() ? found.get() : nullptr;
    };
    if (kind == "ReplicationController") return among(view_.replication_controllers);
    if (kind == "StatefulSet") return among(view_.stateful_sets);
    if (kind == "Deployment") return among(view_.deployments);
    auto* set = kind == "ReplicaSet" ? among(view_.replica_sets) : nullptr;
    return set && controller_of(*set).kind() == "Deployment" ? sized_owner(controller_of(*set)) : set;
  }

  /// Evictions that were granted, and whose pods are still there as if nothing had happened.
  json::object open_grants() {
    json::object still;
    const auto all = policyv1::pod_disruption_budget(budget_).status().disrupted_pods();
    for (auto& pod : pods_) {
      const auto time = all.find(pod->name());
      if (!time || pod->deleting() || *time + eviction_lasts <= now_) continue;
      still[pod->name()] = api::format_time(*time);
      out_.look_again_after(*time + eviction_lasts - now_);
    }
    return still;
  }

  plan fail(const std::string& why) {
    json::object status(budget_.status(), json::storage_ptr());
    policyv1::pod_disruption_budget_status_editor(status).set_disruptions_allowed(0);
    if (set_condition(status, {std::string(allowed_condition), "False", "SyncFailed", why}, now_))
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
  std::vector<api::object_ptr> pods_;
  plan out_;
};

} // namespace

bool protects(const api::object& budget, const api::object& pod) {
  auto selector = api::label_selector::from(policyv1::pod_disruption_budget(budget).spec().selector());
  return budget.ns() == pod.ns() && selector && selector->matches(pod.labels());
}

plan plan_disruption_budget(const disruption_view& view, const api::object_key& key, api::time_point now) {
  auto budget = view.budgets.find(key);
  if (!budget || budget->deleting()) return {};
  auto out = budget_turn(view, *budget, now).run();
  for (auto& e : out.events) e.about = budget;
  return out;
}

} // namespace troupe::policies::controllers
