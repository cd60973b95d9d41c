#include "policies/kubelet/pod/restart_all.hpp"
#include <algorithm>

namespace troupe::policies::node {

namespace {

constexpr std::string_view restart_all = "RestartAllContainers", reason = "RestartingAllContainers",
                           message = "The container is removed because RestartAllContainers in place";

} // namespace

std::string_view action_for(corev1::container container, std::int64_t exit_code) {
  for (auto rule : container.restart_policy_rules())
    if (rule.exit_codes().values().contains(exit_code) == (rule.exit_codes().operator_() == "In")) return rule.action();
  return {};
}

bool could_restart_all(corev1::pod pod) {
  for (auto& container : containers_of(pod))
    for (auto rule : container.spec.restart_policy_rules())
      if (rule.action() == restart_all) return true;
  return false;
}

bool calls_for_restart_of_all(corev1::pod pod, const pod_record& record) {
  auto all = containers_of(pod);
  return std::any_of(all.begin(), all.end(), [&](auto& c) {
    auto& r = record.of(c.name());
    return c.kind != container_kind::ephemeral && r.exited() && !r.stale && !r.current->replaced &&
           action_for(c.spec, r.current->exit_code) == restart_all;
  });
}

void begin_anew(corev1::pod pod, pod_record& record) {
  for (auto& c : containers_of(pod)) {
    auto found = record.containers.find(c.name());
    if (c.kind == container_kind::ephemeral || found == record.containers.end() || !found->second.exited()) continue;
    auto& r = found->second;
    auto& current = r.current.value();
    if (current.replaced) { // The container was stopped for this restart.
      current.reason = reason;
      current.message = message;
    }
    current.replaced = r.stale = true;
    r.started = r.ready = r.hooked = r.holds_next = false;
    r.waiting_reason = reason;
    r.waiting_message = message;
    r.hold_until = {};
  }
  record.restarting_all = false;
}

} // namespace troupe::policies::node
