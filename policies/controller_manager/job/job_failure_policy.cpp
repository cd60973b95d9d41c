#include "policies/controller_manager/job/job_failure_policy.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using api::array_at, api::int_at, api::string_at;
using verdict = failure_verdict::action;

bool is_exit_code(const json::object& rule, std::int64_t code) {
  auto* values = array_at(rule, {"values"});
  bool listed = values && std::ranges::any_of(*values, [&](auto& v) { return v.is_int64() && v.get_int64() == code; });
  return string_at(rule, {"operator"}) == (listed ? "In" : "NotIn");
}

/// The first container that ended in a way that the rule means, first among the main ones. Success is never meant.
const json::value* ended_container(const json::object& rule, const api::object& pod) {
  auto* name = rule.if_contains("containerName");
  for (auto list : {"containerStatuses", "initContainerStatuses"}) {
    auto* statuses = array_at(pod.status(), {list});
    if (!statuses) continue;
    for (auto& s : *statuses) {
      if (name && name->is_string() && string_at(s, {"name"}) != std::string_view(name->get_string())) continue;
      auto code = int_at(s, {"state", "terminated", "exitCode"});
      if (code != 0 && is_exit_code(rule, code)) return &s;
    }
  }
  return nullptr;
}

std::string_view matching_condition(const json::array& patterns, const api::object& pod) {
  if (auto* conditions = array_at(pod.status(), {"conditions"}))
    for (auto& c : *conditions)
      for (auto& p : patterns)
        if (string_at(c, {"type"}) == string_at(p, {"type"}) &&
            string_at(c, {"status"}) == string_at(p, {"status"}, "True"))
          return string_at(c, {"type"});
  return {};
}

verdict action_of(std::string_view name) {
  if (name == "Ignore") return verdict::ignore;
  if (name == "Count") return verdict::count;
  if (name == "FailIndex") return verdict::fail_index;
  return name == "FailJob" ? verdict::fail_job : verdict::none;
}

} // namespace

failure_verdict judge_failure(const json::object* policy, const api::object& pod) {
  auto* rules = policy ? array_at(*policy, {"rules"}) : nullptr;
  if (!rules) return {};
  for (std::size_t i = 0; i < rules->size(); ++i) {
    auto& rule = (*rules)[i];
    std::string cause;
    if (auto* codes = api::object_at(rule, {"onExitCodes"})) {
      if (auto* container = ended_container(*codes, pod))
        cause = fmt::format("Container {} for pod {} failed with exit code {}", string_at(*container, {"name"}),
                            pod.key().text(), int_at(*container, {"state", "terminated", "exitCode"}));
    } else if (auto* patterns = array_at(rule, {"onPodConditions"})) {
      if (auto type = matching_condition(*patterns, pod); !type.empty())
        cause = fmt::format("Pod {} has condition {}", pod.key().text(), type);
    }
    auto what = action_of(string_at(rule, {"action"}));
    if (cause.empty() || what == verdict::none) continue;
    if (what != verdict::fail_job) return {what, {}};
    return {what, fmt::format("{} matching FailJob rule at index {}", cause, i)};
  }
  return {};
}

} // namespace troupe::policies::controllers
