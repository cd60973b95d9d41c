#include "policies/kubelet/pod/restart_all.hpp"
#include <algorithm>

namespace troupe::policies::node {

namespace {

constexpr std::string_view restart_all = "RestartAllContainers", reason = "RestartingAllContainers",
                           message = "The container is removed because RestartAllContainers in place";

bool fits(const api::json::value& rule, std::int64_t code) {
  auto* codes = api::array_at(rule, {"exitCodes", "values"});
  bool listed = codes && std::any_of(codes->begin(), codes->end(), [&](auto& v) { return v == code; });
  return listed == (api::string_at(rule, {"exitCodes", "operator"}) == "In");
}

} // namespace

std::string_view action_for(const api::json::object& container, std::int64_t exit_code) {
  auto* rules = api::array_at(container, {"restartPolicyRules"});
  if (!rules) return {};
  auto found = std::find_if(rules->begin(), rules->end(), [&](auto& rule) { return fits(rule, exit_code); });
  return found == rules->end() ? std::string_view{} : api::string_at(*found, {"action"});
}

bool could_restart_all(const api::object& pod) {
  auto all = containers_of(pod);
  return std::any_of(all.begin(), all.end(), [](auto& c) {
    auto* rules = api::array_at(*c.spec, {"restartPolicyRules"});
    return rules && std::any_of(rules->begin(), rules->end(),
                                [](auto& rule) { return api::string_at(rule, {"action"}) == restart_all; });
  });
}

bool calls_for_restart_of_all(const api::object& pod, const pod_record& record) {
  auto all = containers_of(pod);
  return std::any_of(all.begin(), all.end(), [&](auto& c) {
    auto& r = record.of(c.name());
    return c.kind != container_kind::ephemeral && r.exited() && !r.stale && !r.current->replaced &&
           action_for(*c.spec, r.current->exit_code) == restart_all;
  });
}

void begin_anew(const api::object& pod, pod_record& record) {
  for (auto& c : containers_of(pod)) {
    auto found = record.containers.find(c.name());
    if (c.kind == container_kind::ephemeral || found == record.containers.end() || !found->second.exited()) continue;
    auto& r = found->second;
    if (r.current->replaced) { // It was ended for this.
      r.current->reason = reason;
      r.current->message = message;
    }
    r.current->replaced = r.stale = true;
    r.started = r.ready = r.hooked = r.holds_next = false;
    r.waiting_reason = reason;
    r.waiting_message = message;
    r.hold_until = {};
  }
  record.restarting_all = false;
}

} // namespace troupe::policies::node
