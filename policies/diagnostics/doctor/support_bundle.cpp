#include "policies/diagnostics/doctor/support_bundle.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <fmt/format.h>
#include <re2/re2.h>

namespace troupe::policies::doctor {

namespace {

constexpr std::string_view common_fields =
    "metadata.name metadata.namespace metadata.creationTimestamp metadata.deletionTimestamp metadata.finalizers "
    "metadata.ownerReferences status.phase status.conditions.type status.conditions.status status.conditions.reason "
    "status.conditions.lastTransitionTime";
constexpr std::string_view workload_fields =
    "spec.replicas spec.paused status.replicas status.readyReplicas status.updatedReplicas "
    "status.desiredNumberScheduled status.numberReady status.active status.succeeded status.failed";

constexpr std::array<bundle_source, 12> sources{{
    {"members.json", "/troupe/v1/nodes", "id name components address apiPort linkPort podCIDR program joined"},
    {"store.json", "/troupe/v1/inspect/store",
     "node name shards.shard shards.leader shards.term shards.commitIndex shards.appliedIndex shards.databaseBytes "
     "shards.failed shards.syncs shards.members.id shards.members.voter"},
    {"nodes.json", "/api/v1/nodes",
     "spec.podCIDR spec.unschedulable spec.taints.key spec.taints.effect status.addresses status.capacity "
     "status.allocatable status.nodeInfo.kernelVersion status.nodeInfo.osImage status.nodeInfo.architecture "
     "status.nodeInfo.containerRuntimeVersion status.nodeInfo.kubeletVersion"},
    {"pods.json", "/api/v1/pods",
     "spec.nodeName spec.hostNetwork spec.runtimeClassName spec.containers.name spec.containers.image "
     "spec.containers.resources status.reason status.podIP status.containerStatuses.name "
     "status.containerStatuses.ready status.containerStatuses.restartCount "
     "status.containerStatuses.state.waiting.reason status.containerStatuses.state.terminated.reason "
     "status.containerStatuses.state.terminated.exitCode status.containerStatuses.lastState.terminated.reason "
     "status.containerStatuses.lastState.terminated.exitCode status.initContainerStatuses.name "
     "status.initContainerStatuses.restartCount status.initContainerStatuses.state.waiting.reason"},
    {"events.json", "/api/v1/events", "type reason count lastTimestamp involvedObject.kind involvedObject.name"},
    {"services.json", "/api/v1/services", "spec.type spec.clusterIP spec.ports status.loadBalancer"},
    {"endpointslices.json", "/apis/discovery.k8s.io/v1/endpointslices",
     "ports endpoints.addresses endpoints.conditions endpoints.nodeName"},
    {"persistentvolumeclaims.json", "/api/v1/persistentvolumeclaims",
     "spec.storageClassName spec.volumeName spec.accessModes spec.resources"},
    {"deployments.json", "/apis/apps/v1/deployments", workload_fields},
    {"statefulsets.json", "/apis/apps/v1/statefulsets", workload_fields},
    {"daemonsets.json", "/apis/apps/v1/daemonsets", workload_fields},
    {"jobs.json", "/apis/batch/v1/jobs", workload_fields},
}};

/// `allowed` has a member for each allowed field: an object if only some of its fields are allowed, or else null.
api::json::value allowed_part(const api::json::value& value, const api::json::value& allowed) {
  if (!allowed.is_object()) return value;
  if (const auto* items = value.if_array()) {
    api::json::array out;
    for (const auto& item : *items)
      out.push_back(allowed_part(item, allowed));
    return out;
  }
  api::json::object out;
  for (const auto& [name, below] : allowed.get_object())
    if (const auto* member = api::find(value, {name})) out[name] = allowed_part(*member, below);
  return out;
}

} // namespace

std::span<const bundle_source> bundle_sources() { return sources; }

api::json::value select_fields(const api::json::value& document, std::string_view fields) {
  api::json::value allowed;
  for (const auto field : text::split(fields, ' ')) {
    auto* at = &allowed;
    for (const auto name : text::split(field, '.'))
      at = &(at->is_object() ? at->get_object() : at->emplace_object())[name];
  }
  return allowed_part(document, allowed);
}

api::json::value select_items(const api::json::object& response, const bundle_source& source) {
  const auto& items = api::list_at(response, {response.contains("items") ? "items" : "nodes"});
  return select_fields(items, fmt::format("{} {}", common_fields, source.fields));
}

std::string log_outline(std::string_view log) {
  static const RE2 start(R"(^(\[[0-9 :.-]+\] \[troupe\] \[[a-z]+\] [a-z_]+: [a-z_]+)(?: |$))");
  std::string out, outline;
  for (const auto line : text::split(log, '\n'))
    if (RE2::PartialMatch({line.data(), line.size()}, start, &outline)) out += outline + "\n";
  return out;
}

} // namespace troupe::policies::doctor
