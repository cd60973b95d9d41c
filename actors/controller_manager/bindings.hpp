#pragma once
#include "actors/framework/controller/controller.hpp"
#include "policies/controller_manager/certificates/signing_request.hpp"
#include "policies/controller_manager/node/node_eviction.hpp"
#include "policies/controller_manager/node/node_lifecycle.hpp"
#include <string>

namespace troupe::actors::controller {

inline const api::group_resource nodes{"", "nodes"}, pods{"", "pods"};

/// Keys of a change: of the object itself.
void own_key(const informer::change& c, const enqueue& add);
/// The `keys` of a controller that plans each object independently.
inline void changed_key(const api::group_resource&, const informer::change& c, const tables&, const enqueue& add) {
  own_key(c, add);
}
/// Dependents concern their owner, before and after the change; orphans concern all who might adopt them.
void owners_of_change(const informer::change& c, std::string_view kind, const api::object_table& owners,
                      const enqueue& add);

// apps/v1 and core workloads
[[nodiscard]] binding deployment();
[[nodiscard]] binding replica_set();
[[nodiscard]] binding stateful_set();
[[nodiscard]] binding daemon_set();
[[nodiscard]] binding replication_controller();
[[nodiscard]] binding disruption(environment_ptr env);
// batch/v1
[[nodiscard]] binding job();
[[nodiscard]] binding cron_job(std::string default_zone);
// Services
[[nodiscard]] binding endpoints();
[[nodiscard]] binding endpoint_slices();
[[nodiscard]] binding mirrored_endpoints();
[[nodiscard]] binding service_addresses();
// Namespaces; `certificate` is the cluster's CA as PEM
[[nodiscard]] binding namespace_deletion(environment_ptr env);
[[nodiscard]] binding service_account();
[[nodiscard]] binding root_certificate(std::string certificate);
[[nodiscard]] binding resource_quota();
[[nodiscard]] binding event_expiry();
// Custom resources
[[nodiscard]] binding definition_names();
[[nodiscard]] binding definition_removal();
// The API server
[[nodiscard]] binding flow_configuration();
[[nodiscard]] binding local_api_services();
[[nodiscard]] binding policy_status(environment_ptr env);
// Storage
[[nodiscard]] binding claim_protection();
[[nodiscard]] binding claim_usage();
[[nodiscard]] binding volume_protection();
[[nodiscard]] binding persistent_volumes(bool local_storage);
[[nodiscard]] binding local_class(bool local_storage);
[[nodiscard]] binding ephemeral_volumes();
[[nodiscard]] binding volume_attachments();
// Devices
[[nodiscard]] binding resource_claims();
[[nodiscard]] binding device_taint_eviction();
// Access
[[nodiscard]] binding role_aggregation();
/// `make` gives a token for an account that holds as long as it is in the Secret of that name.
using token_maker = std::function<std::string(const api::object& account, std::string_view secret)>;
[[nodiscard]] binding account_tokens(std::string certificate, token_maker make);
[[nodiscard]] binding unused_tokens();
[[nodiscard]] binding bootstrap_tokens();
[[nodiscard]] binding signing_requests(controllers::certificate_maker maker);
[[nodiscard]] binding pod_request_cleaner();
[[nodiscard]] binding bundle_publisher(std::string authority);
// Nodes
struct node_control {
  controllers::node_lifecycle_config lifecycle{};
  controllers::eviction_rates rates{};
};
[[nodiscard]] binding node_lifecycle(const node_control& config);
[[nodiscard]] binding taint_eviction(const controllers::node_lifecycle_config& config);
[[nodiscard]] binding pod_gc();
[[nodiscard]] binding node_ttl();

} // namespace troupe::actors::controller
