#include "policies/controller_manager/job/job_failure_policy.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using verdict = failure_verdict::action;

/// The first container that ended in a way that the rule means, first among the main ones. Success is never meant.
corev1::container_status ended_container(batchv1::pod_failure_policy_on_exit_codes_requirement rule, corev1::pod pod) {
  for (const auto statuses : {pod.status().container_statuses(), pod.status().init_container_statuses()})
    for (const auto status : statuses) {
      if (rule.container_name() && rule.container_name() != status.name()) continue;
      const auto code = status.state().terminated().exit_code();
      if (code != 0 && rule.operator_() == (rule.values().contains(code) ? "In" : "NotIn")) return status;
    }
  return {};
}

std::string_view matching_condition(batchv1::pod_failure_policy_rule rule, corev1::pod pod) {
  for (const auto condition : pod.status().conditions())
    for (const auto pattern : rule.on_pod_conditions())
      if (condition.type() == pattern.type() &&
          condition.status() == (pattern.status().empty() ? "True" : pattern.status()))
        return condition.type();
  return {};
}

verdict action_of(std::string_view name) {
  if (name == "Ignore") return verdict::ignore;
  if (name == "Count") return verdict::count;
  if (name == "FailIndex") return verdict::fail_index;
  return name == "FailJob" ? verdict::fail_job : verdict::none;
}

} // namespace

failure_verdict judge_failure(batchv1::pod_failure_policy policy, corev1::pod pod) {
  for (std::size_t i = 0; i < policy.rules().size(); ++i) {
    const auto rule = policy.rules()[i];
    std::string cause;
    if (const auto codes = rule.on_exit_codes()) {
      if (const auto container = ended_container(codes, pod))
        cause = fmt::format("Container {} for pod {} failed with exit code {}", container.name(), pod.key().text(),
                            container.state().terminated().exit_code());
    } else if (const auto type = matching_condition(rule, pod); !type.empty()) {
      cause = fmt::format("Pod {} has condition {}", pod.key().text(), type);
    }
    auto what = action_of(rule.action());
    if (cause.empty() || what == verdict::none) continue;
    if (what != verdict::fail_job) return {what, {}};
    return {what, fmt::format("{} matching FailJob rule at index {}", cause, i)};
  }
  return {};
}

} // namespace troupe::policies::controllers
