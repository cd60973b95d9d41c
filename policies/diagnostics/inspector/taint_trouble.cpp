#include "policies/diagnostics/inspector/taint_trouble.hpp"
#include "policies/controller_manager/interface/taint_eviction.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

bool waits_for_taints(const api::json::object& pod) {
  auto* conditions = api::array_at(pod, {"status", "conditions"});
  return conditions && std::ranges::any_of(*conditions, [](auto& c) {
           return api::string_at(c, {"type"}) == "PodScheduled" && api::string_at(c, {"status"}) == "False" &&
                  api::string_at(c, {"message"}).find("untolerated taint") != std::string_view::npos;
         });
}

std::vector<std::string> taints_against(const api::json::object& pod, const api::json::object& node) {
  std::vector<std::string> out;
  auto* taints = api::array_at(node, {"spec", "taints"});
  if (!taints) return out;
  auto* tolerations = api::array_at(pod, {"spec", "tolerations"});
  for (auto& taint : *taints) {
    const auto effect = api::string_at(taint, {"effect"}), value = api::string_at(taint, {"value"});
    if (effect == "PreferNoSchedule") continue;
    if (tolerations && std::ranges::any_of(*tolerations, [&](auto& t) { return controllers::tolerates(t, taint); }))
      continue;
    out.push_back(fmt::format("{}{}{}:{}", api::string_at(taint, {"key"}), value.empty() ? "" : "=", value, effect));
  }
  return out;
}

} // namespace troupe::policies::inspection
