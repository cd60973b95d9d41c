#include "policies/apiserver/strategy/eviction.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/policy_v1.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include <fmt/format.h>

namespace troupe::policies::strategy {

namespace json = api::json;

namespace {

const api::group_resource budgets_type{"policy", "poddisruptionbudgets"};
constexpr std::size_t unconfirmed_max = 2000;

api::status too_many(std::string cause, int retry_after_seconds) {
  auto out =
      api::too_many_requests("Cannot evict pod as it would violate the pod's disruption budget.", retry_after_seconds);
  out.details.causes.push_back({"DisruptionBudget", std::move(cause), ""});
  return out;
}

/// A pod that is not ready can be evicted without using the budget, if the budget's policy allows that.
bool exempt(corev1::pod pod, policyv1::pod_disruption_budget budget) {
  if (api::is_pod_ready(pod)) return false;
  if (budget.spec().unhealthy_pod_eviction_policy() == "AlwaysAllow") return true;
  return budget.status().desired_healthy() > 0 &&
         budget.status().current_healthy() >= budget.status().desired_healthy();
}

void set_condition(json::object& body, json::object condition) {
  auto& conditions = defaulting::ensure_array(api::ensure_object(body, {"status"}), "conditions");
  for (auto& existing : conditions)
    if (api::string_at(existing, {"type"}) == api::string_at(condition, {"type"})) {
      existing = std::move(condition);
      return;
    }
  conditions.push_back(std::move(condition));
}

std::string why_none_is_allowed(policyv1::pod_disruption_budget budget) {
  const auto desired = budget.status().desired_healthy(), healthy = budget.status().current_healthy();
  auto condition = api::find_condition(budget.status().conditions(), "DisruptionAllowed");
  if (condition.status() != "False") condition = {};
  const auto reason = condition.reason(), message = condition.message();
  // After a failed sync the numbers mean nothing.
  if (!message.empty() && reason == "SyncFailed")
    return fmt::format("The disruption budget {} does not allow evicting pods currently because it failed sync: {}",
                       budget.name(), message);
  if (healthy <= desired)
    return fmt::format("The disruption budget {} needs {} healthy pods and has {} currently", budget.name(), desired,
                       healthy);
  auto out = fmt::format("The disruption budget {} does not allow evicting pods currently", budget.name());
  return message.empty() ? out : fmt::format("{} ({}): {}", out, reason, message);
}

api::result<json::object> take_disruption(const api::object& pod, const api::object& budget, api::time_point now) {
  const auto status = policyv1::pod_disruption_budget(budget).status();
  if (status.observed_generation() < budget.generation())
    return api::failure(
        too_many(fmt::format("The disruption budget {} is still being processed by the server.", budget.name()), 10));
  auto allowed = status.disruptions_allowed();
  if (allowed < 0)
    return api::failure(api::forbidden(budgets_type, budget.name(), "pdb disruptions allowed is negative"));
  if (status.disrupted_pods().size() > unconfirmed_max)
    return api::failure(api::forbidden(
        budgets_type, budget.name(), "DisruptedPods map too big - too many evictions not confirmed by PDB controller"));
  if (allowed == 0) return api::failure(too_many(why_none_is_allowed(budget), 0));
  auto body = budget.body();
  auto time = api::format_time(now);
  api::set_at(body, {"status", "disruptionsAllowed"}, allowed - 1);
  api::set_at(body, {"status", "disruptedPods", pod.name()}, json::value(time));
  if (allowed == 1)
    set_condition(body, {{"type", "DisruptionAllowed"},
                         {"status", "False"},
                         {"reason", "InsufficientPods"},
                         {"message", ""},
                         {"lastTransitionTime", time},
                         {"observedGeneration", status.observed_generation()}});
  return body;
}

} // namespace

api::result<eviction_plan> plan_eviction(const api::object& pod, const std::vector<api::object_ptr>& budgets,
                                         api::time_point now) {
  eviction_plan plan;
  bool pending = corev1::pod(pod).status().phase() == "Pending";
  if (api::is_active(pod) && !pending) {
    const api::object* match = nullptr;
    for (auto& budget : budgets) {
      auto selector = api::label_selector::from_document(api::object_at(budget->spec(), {"selector"}));
      if (budget->ns() != pod.ns() || !selector || !selector->matches(pod.labels())) continue;
      if (match) {
        api::status refusal;
        refusal.code = 500;
        refusal.message =
            "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.";
        return api::failure(std::move(refusal));
      }
      match = budget.get();
    }
    if (match && !exempt(pod, *match)) {
      auto taken = take_disruption(pod, *match, now);
      if (!taken) return api::failure(std::move(taken.error()));
      plan.budget = std::move(*taken);
    }
  }
  if (api::is_active(pod)) {
    plan.pod = pod.body();
    set_condition(*plan.pod, {{"type", "DisruptionTarget"},
                              {"status", "True"},
                              {"reason", "EvictionByEvictionAPI"},
                              {"message", "Eviction API: evicting"},
                              {"lastProbeTime", nullptr},
                              {"lastTransitionTime", api::format_time(now)}});
  }
  return plan;
}

} // namespace troupe::policies::strategy
