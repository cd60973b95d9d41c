#include "policies/framework/health/problem_origin.hpp"
#include "policies/framework/health/problems/actor_crashed.hpp"
#include "policies/framework/health/problems/actor_keeps_failing.hpp"
#include "policies/framework/health/problems/api_service_list_failing.hpp"
#include "policies/framework/health/problems/auth_webhook_failed.hpp"
#include "policies/framework/health/problems/backup_degraded.hpp"
#include "policies/framework/health/problems/claim_cleanup_failed.hpp"
#include "policies/framework/health/problems/cni_configuration_invalid.hpp"
#include "policies/framework/health/problems/credential_provider_failed.hpp"
#include "policies/framework/health/problems/credential_providers_invalid.hpp"
#include "policies/framework/health/problems/dns_settings_ignored.hpp"
#include "policies/framework/health/problems/events_dropped.hpp"
#include "policies/framework/health/problems/external_name_not_resolved.hpp"
#include "policies/framework/health/problems/garbage_collection_failing.hpp"
#include "policies/framework/health/problems/informer_stale.hpp"
#include "policies/framework/health/problems/ingress_proxy_failed.hpp"
#include "policies/framework/health/problems/iscsi_logout_failed.hpp"
#include "policies/framework/health/problems/managed_fields_not_converted.hpp"
#include "policies/framework/health/problems/manifests_not_applied.hpp"
#include "policies/framework/health/problems/mirror_pod_not_written.hpp"
#include "policies/framework/health/problems/node_condition_failing.hpp"
#include "policies/framework/health/problems/object_skipped.hpp"
#include "policies/framework/health/problems/orphan_cleanup_failed.hpp"
#include "policies/framework/health/problems/pod_status_rejected.hpp"
#include "policies/framework/health/problems/reconcile_failing.hpp"
#include "policies/framework/health/problems/registry_credentials_invalid.hpp"
#include "policies/framework/health/problems/runtime_operation_failed.hpp"
#include "policies/framework/health/problems/static_pod_invalid.hpp"
#include "policies/framework/health/problems/storage_migration_stalled.hpp"
#include "policies/framework/health/problems/trace_export_failed.hpp"
#include "policies/framework/health/problems/volume_cleanup_failed.hpp"
#include "policies/framework/health/problems/volume_not_adopted.hpp"
#include "policies/framework/health/problems/webhook_skipped.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::health {

namespace {

// A problem about an object in a namespace always counts as text of that namespace. These lists add to that rule.

/// These quote a container, a webhook, a driver or HAProxy, all of which receive the values of Secrets.
const std::string_view reasons_with_secrets[] = {
    backup_degraded.reason,
    volume_cleanup_failed.reason,
    ingress_proxy_failed.reason,
    reconcile_failing.reason,
    garbage_collection_failing.reason,
    pod_status_rejected.reason,
    volume_not_adopted.reason,
    webhook_skipped.reason,
    managed_fields_not_converted.reason,
    storage_migration_stalled.reason,
    events_dropped.reason,
};

/// These quote the host's files and programs, or errors about objects that the subject does not name.
const std::string_view reasons_with_quotes[] = {
    manifests_not_applied.reason,
    node_condition_failing.reason,
    static_pod_invalid.reason,
    mirror_pod_not_written.reason,
    registry_credentials_invalid.reason,
    credential_providers_invalid.reason,
    credential_provider_failed.reason,
    auth_webhook_failed.reason,
    trace_export_failed.reason,
    cni_configuration_invalid.reason,
    iscsi_logout_failed.reason,
    dns_settings_ignored.reason,
    external_name_not_resolved.reason,
    actor_crashed.reason,
    actor_keeps_failing.reason,
    object_skipped.reason,
    informer_stale.reason,
    api_service_list_failing.reason,
    runtime_operation_failed.reason,
    orphan_cleanup_failed.reason,
    claim_cleanup_failed.reason,
};

} // namespace

std::optional<object_path> parse_object_path(std::string_view path) {
  auto type = troupe::text::take_until(path, '/');
  const auto slash = path.find('/');
  if (type.empty() || path.empty() || slash == 0 || type.find(' ') != std::string_view::npos) return std::nullopt;
  const auto resource = troupe::text::take_until(type, '.');
  return object_path{std::string(type), std::string(resource),
                     std::string(slash == std::string_view::npos ? std::string_view() : path.substr(0, slash))};
}

std::optional<cause_origin> origin_of_cause(std::string_view reason, std::string_view subject) {
  const auto content = std::ranges::count(reasons_with_secrets, reason) > 0 ? secrecy::possible : secrecy::none;
  if (auto object = parse_object_path(subject); object && !object->ns.empty())
    return cause_origin{std::move(object), content};
  if (content == secrecy::none && std::ranges::count(reasons_with_quotes, reason) == 0) return std::nullopt;
  return cause_origin{std::nullopt, content};
}

std::string cause_for_log(const problem_text& found) {
  const auto origin = origin_of_cause(found.reason, found.subject);
  if (!origin) return found.cause;
  return outside_text::from_tenants(origin->content, found.cause).shown_to(audience::node_log());
}

} // namespace troupe::policies::health
