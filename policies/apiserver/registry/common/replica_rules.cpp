#include "policies/apiserver/registry/common/replica_rules.hpp"
#include "policies/apiserver/fields/apps_v1.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

void check_selector_update(report& out, const json::object& body, const json::object& old) {
  const auto now = appsv1::deployment_field(body).spec().selector();
  if (!same_value(now.raw(), appsv1::deployment_field(old).spec().selector().raw()))
    out.invalid_shown(now, shown_selector(now.raw()), immutable);
}

void check_controller_selector(report& out, const json::object& spec, std::string_view kind) {
  const auto selector = appsv1::deployment_spec_field(spec_at, spec).selector();
  if (!selector) return out.required(selector);
  check_label_selector(out, selector);
  if (selector.match_labels().document().empty() && selector.match_expressions().empty())
    out.invalid_shown(selector, shown_selector(selector.raw()), fmt::format("empty selector is invalid for {}", kind));
}

void check_replica_counts(report& out, const json::object& body, std::initializer_list<std::string_view> counters,
                          std::initializer_list<std::string_view> bounded, std::string_view ready_name) {
  const auto status = appsv1::deployment_field(body).status();
  for (auto name : counters)
    check_not_negative(out, int_field(status_at / name, status.document().if_contains(name)));
  for (auto name : bounded)
    if (auto count = api::int_at(status.document(), {name}); count > *status.replicas())
      out.invalid(status_at / name, count, "cannot be greater than status.replicas");
  if (const auto available = status.available_replicas(); *available > *status.ready_replicas())
    out.invalid(available, fmt::format("cannot be greater than {}", ready_name));
}

void check_collisions(report& out, const json::object& body, const json::object& old) {
  const auto now = appsv1::deployment_field(body).status().collision_count();
  if (*now < *appsv1::deployment_field(old).status().collision_count()) out.invalid(now, "cannot be decremented");
}

void check_replica_set_status(report& out, const json::object& body, const json::object&) {
  check_replica_counts(out, body,
                       {"replicas", "fullyLabeledReplicas", "readyReplicas", "availableReplicas", "terminatingReplicas",
                        "observedGeneration"},
                       {"fullyLabeledReplicas", "readyReplicas", "availableReplicas"}, "readyReplicas");
}

} // namespace troupe::policies::validation
