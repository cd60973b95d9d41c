#include "policies/framework/events/component_conditions.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/framework/outside_text.hpp"

namespace troupe::policies::node {

std::optional<api::json::object> component_conditions_patch(const api::object& node, const component_failures& failures,
                                                            api::time_point now) {
  constexpr std::size_t message_bytes_max = 2048;
  api::json::object patch;
  for (auto& [type, failure] : failures) {
    const auto present = api::find_condition(corev1::node(node).status().conditions(), type);
    const bool failed = !failure.reason.empty();
    if (!present && !failed) continue;
    const std::string_view status = failed ? "True" : "False";
    const auto reason = failed ? failure.reason : "Recovered";
    const auto message = failed ? printable_excerpt(failure.message, message_bytes_max) : "the component has recovered";
    if (present.status() == status && present.reason() == reason && present.message() == message) continue;
    const auto next = corev1::node_editor(patch).status().add_to_conditions();
    next.set_type(type).set_status(status).set_reason(reason).set_message(message).set_last_heartbeat_time(now);
    if (present.status() != status) next.set_last_transition_time(now);
  }
  if (patch.empty()) return std::nullopt;
  return patch;
}

} // namespace troupe::policies::node
