#include "policies/framework/events/component_conditions.hpp"

namespace troupe::policies::node {

std::optional<api::json::object> component_conditions_patch(const api::object& node, const component_failures& failures,
                                                            api::time_point now) {
  api::json::array changed;
  for (auto& [type, failure] : failures) {
    const api::json::value* present = nullptr;
    if (auto* all = api::array_at(node.status(), {"conditions"}))
      for (auto& each : *all)
        if (api::string_at(each, {"type"}) == type) present = &each;
    const bool failed = !failure.reason.empty();
    if (!present && !failed) continue;
    api::json::object next{{"type", type},
                           {"status", failed ? "True" : "False"},
                           {"reason", failed ? failure.reason : "Recovered"},
                           {"message", failed ? failure.message : "the component has recovered"}};
    auto same = [&](std::string_view field) {
      return present && api::string_at(*present, {field}) == api::string_at(next, {field});
    };
    if (same("status") && same("reason") && same("message")) continue;
    next["lastHeartbeatTime"] = api::format_time(now);
    if (!same("status")) next["lastTransitionTime"] = api::format_time(now);
    changed.push_back(std::move(next));
  }
  if (changed.empty()) return std::nullopt;
  api::json::object patch;
  api::ensure_object(patch, {"status"})["conditions"] = std::move(changed);
  return patch;
}

} // namespace troupe::policies::node
