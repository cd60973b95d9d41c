#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/printing/pod_status.hpp"
#include <optional>
#include <span>
#include <string_view>

namespace troupe::policies::printing {

namespace json = boost::json;

/// One object on its way into a table. `now` makes the ages.
struct row {
  const json::object& body;
  api::time_point now;
  /// Computed by the first cell that asks: three cells of a pod share it.
  mutable std::optional<pod_status> pod{};
};

/// One column: what the client shows as its head, and how the cell comes about.
struct column {
  std::string_view name;
  std::string_view type;   ///< "string", "integer", "boolean" or "date", as in OpenAPI
  std::string_view format; ///< "name" for the object's name, which clients treat apart
  int priority;            ///< above 0: only with wide output
  std::string_view description;
  json::value (*cell)(const row&);
};

/// Columns of one kind, in order.
using columns = std::span<const column>;

/// Name and time of creation, for kinds that have no columns of their own.
[[nodiscard]] columns default_columns() noexcept;

/// Columns of single kinds.
namespace of {
extern const columns api_service, certificate_signing_request, component_status, config_map, controller_revision,
    cron_job, csi_driver, csi_node, daemon_set, deployment, device_class, endpoint_slice, endpoints, event, flow_schema,
    horizontal_pod_autoscaler, ingress, ingress_class, job, lease, namespace_, network_policy, node, node_metrics,
    persistent_volume, persistent_volume_claim, pod, pod_disruption_budget, pod_metrics, pod_template, priority_class,
    priority_level_configuration, replica_set, replication_controller, resource_claim, resource_claim_template,
    resource_quota, resource_slice, role_binding, runtime_class, scale, secret, service, service_account, stateful_set,
    status, storage_class, volume_attachment, volume_attributes_class, webhook_configuration;
} // namespace of

} // namespace troupe::policies::printing
