#include "policies/kubelet/node/node_object.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/node_features.hpp"
#include "policies/api/quantity.hpp"
#include "policies/kubelet/node/node_memory.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

constexpr std::size_t images_max = 50;

api::json::object amounts(const node_facts& f, std::int64_t milli_cpu, std::int64_t memory, std::int64_t storage) {
  using api::quantity;
  constexpr std::int64_t usual_pages[] = {1 << 30, 2 << 20};
  auto pages = f.huge_pages;
  for (auto size : usual_pages)
    pages.try_emplace(size, 0);
  api::json::object out{{"cpu", quantity::from_milli(milli_cpu).text()},
                        {"ephemeral-storage", fmt::format("{}Ki", storage / 1024)}};
  for (auto size = pages.rbegin(); size != pages.rend(); ++size)
    out["hugepages-" + page_size_text(size->first)] =
        quantity::from_units(size->second, quantity::format::binary_si).text();
  out["memory"] = fmt::format("{}Ki", memory / 1024);
  out["pods"] = std::to_string(f.pods_max);
  return out;
}

std::map<std::string, std::string> all_labels(const node_facts& f) {
  auto out = f.labels;
  out["kubernetes.io/hostname"] = f.name;
  out["kubernetes.io/arch"] = f.arch;
  out["kubernetes.io/os"] = "linux";
  out["beta.kubernetes.io/arch"] = f.arch;
  out["beta.kubernetes.io/os"] = "linux";
  return out;
}

api::json::array conditions(const node_health& h, corev1::node_status present, api::time_point now) {
  struct row {
    const char* type;
    bool truth;
    std::string reason, message;
  };
  std::vector<row> rows{
      {"MemoryPressure", h.memory_pressure,
       h.memory_pressure ? "KubeletHasInsufficientMemory" : "KubeletHasSufficientMemory",
       h.memory_pressure ? "kubelet has insufficient memory available" : "kubelet has sufficient memory available"},
      {"DiskPressure", h.disk_pressure, h.disk_pressure ? "KubeletHasDiskPressure" : "KubeletHasNoDiskPressure",
       h.disk_pressure ? "kubelet has disk pressure" : "kubelet has no disk pressure"},
      {"PIDPressure", h.pid_pressure, h.pid_pressure ? "KubeletHasInsufficientPID" : "KubeletHasSufficientPID",
       h.pid_pressure ? "kubelet has insufficient PID available" : "kubelet has sufficient PID available"},
      {"Ready", h.problem.empty(), h.problem.empty() ? "KubeletReady" : "KubeletNotReady",
       h.problem.empty() ? "kubelet is posting ready status" : h.problem},
  };
  // Not one of Kubernetes': shown from the first problem on.
  constexpr const char* network = "PodNetworkDegraded";
  if (!h.network_reason.empty())
    rows.push_back({network, true, h.network_reason, h.network_message});
  else if (api::find_condition(present.conditions(), network))
    rows.push_back({network, false, "PodNetworkWorks", "pods can reach Services, DNS and the API server"});
  api::json::array out;
  for (auto& r : rows) {
    std::string_view status = r.truth ? "True" : "False";
    const auto before = api::find_condition(present.conditions(), r.type);
    const auto since = before.status() == status ? before.last_transition_time().value_or(now) : now;
    out.push_back(api::json::object{{"type", r.type},
                                    {"status", status},
                                    {"lastHeartbeatTime", api::format_time(now)},
                                    {"lastTransitionTime", api::format_time(since)},
                                    {"reason", r.reason},
                                    {"message", r.message}});
  }
  return out;
}

api::json::array image_list(std::vector<node_image> images) {
  std::stable_sort(images.begin(), images.end(), [](auto& a, auto& b) { return a.size_bytes > b.size_bytes; });
  if (images.size() > images_max) images.resize(images_max);
  api::json::array out;
  for (auto& i : images) {
    api::json::array names(i.names.begin(), i.names.end());
    out.push_back(api::json::object{{"names", std::move(names)}, {"sizeBytes", i.size_bytes}});
  }
  return out;
}

api::json::object without_heartbeats(const api::json::object& status) {
  auto out = status;
  api::json::array conditions = corev1::node_status(status).conditions().document();
  for (auto& condition : conditions)
    if (condition.is_object()) corev1::node_condition_editor(condition.get_object()).clear_last_heartbeat_time();
  corev1::node_status_editor(out).set_conditions(conditions);
  return out;
}

} // namespace

node_memory memory_of(const node_facts& facts) {
  node_memory out(facts.memory_bytes);
  out.swap_bytes = facts.swap_bytes;
  out.limited_swap = facts.limited_swap;
  for (auto& [size, bytes] : facts.huge_pages)
    out.page_sizes.push_back(size);
  return out;
}

api::json::object node_status(const node_facts& f, const node_health& health, std::vector<node_image> images,
                              const api::json::object& present, api::time_point now) {
  api::json::array addresses;
  for (auto& a : f.addresses)
    addresses.push_back(api::json::object{{"type", "InternalIP"}, {"address", a}});
  if (f.external_ip && !f.external_ip->empty())
    addresses.push_back(api::json::object{{"type", "ExternalIP"}, {"address", *f.external_ip}});
  addresses.push_back(api::json::object{{"type", "Hostname"}, {"address", f.name}});
  std::int64_t in_pages = 0; // No other memory can be made of them.
  for (auto& [size, bytes] : f.huge_pages)
    in_pages += bytes;
  api::json::object info{{"machineID", f.machine_id},   {"systemUUID", f.system_uuid},
                         {"bootID", f.boot_id},         {"kernelVersion", f.kernel},
                         {"osImage", f.os_image},       {"containerRuntimeVersion", f.runtime},
                         {"kubeletVersion", f.version}, {"kubeProxyVersion", ""},
                         {"operatingSystem", "linux"},  {"architecture", f.arch}};
  if (f.swap_bytes > 0) corev1::node_system_info_editor(info).swap().set_capacity(f.swap_bytes);
  auto capacity = amounts(f, f.milli_cpu, f.memory_bytes, f.storage_bytes);
  const auto memory = f.memory_bytes - f.reserved_memory_bytes - f.eviction_memory_bytes - in_pages;
  const auto storage = f.storage_bytes - f.reserved_storage_bytes - f.eviction_storage_bytes;
  auto allocatable = amounts(f, std::max<std::int64_t>(0, f.milli_cpu - f.reserved_milli_cpu),
                             std::max<std::int64_t>(0, memory), std::max<std::int64_t>(0, storage));
  for (auto& [resource, amount] : f.devices) {
    capacity[resource] = std::to_string(amount.capacity);
    allocatable[resource] = std::to_string(amount.allocatable);
  }
  api::json::object out{{"capacity", std::move(capacity)},
                        {"allocatable", std::move(allocatable)},
                        {"conditions", conditions(health, present, now)},
                        {"addresses", std::move(addresses)},
                        {"daemonEndpoints", {{"kubeletEndpoint", {{"Port", f.port}}}}},
                        {"nodeInfo", std::move(info)},
                        {"images", image_list(std::move(images))}};
  const corev1::node_status_editor status(out);
  status.node_info().set_running_in_user_namespace(f.in_user_namespace);
  for (const auto feature : api::declared_features())
    status.add_to_declared_features(feature);
  if (f.handlers.empty()) return out;
  for (auto& h : f.handlers) {
    const auto features = status.add_to_runtime_handlers().set_name(h.name).features();
    features.set_recursive_read_only_mounts(h.recursive_read_only).set_user_namespaces(h.user_namespaces);
  }
  status.features().set_supplemental_groups_policy(f.groups_policy);
  return out;
}

api::json::object node_object(const node_facts& f, const node_health& health, api::time_point now) {
  api::json::object labels, spec;
  for (auto& [key, value] : all_labels(f))
    labels[key] = value;
  const corev1::node_spec_editor edit(spec);
  if (!f.pod_cidr.empty()) {
    const auto cidrs = text::split(f.pod_cidr, ',');
    edit.set_pod_cidr(cidrs.front());
    for (const auto cidr : cidrs)
      edit.add_to_pod_cidrs(cidr);
  }
  for (auto& t : f.taints) {
    auto colon = t.rfind(':');
    auto equals = t.find('=');
    auto key_end = std::min(colon, equals);
    const auto taint = edit.add_to_taints();
    taint.set_key(t.substr(0, key_end));
    if (equals < colon) taint.set_value(t.substr(equals + 1, colon - equals - 1));
    taint.set_effect(colon == std::string::npos ? "NoSchedule" : t.substr(colon + 1));
  }
  // Kubernetes' controller manager attaches volumes only to nodes with this annotation.
  api::json::object annotations;
  annotations["volumes.kubernetes.io/controller-managed-attach-detach"] = "true";
  return {{"apiVersion", "v1"},
          {"kind", "Node"},
          {"metadata", {{"name", f.name}, {"labels", std::move(labels)}, {"annotations", std::move(annotations)}}},
          {"spec", std::move(spec)},
          {"status", node_status(f, health, {}, {}, now)}};
}

bool node_status_due(const api::json::object& before, const api::json::object& after, api::time_point reported,
                     api::time_point now, api::duration report_every) {
  if (now - reported >= report_every) return true;
  return !api::semantically_equal(without_heartbeats(before), without_heartbeats(after));
}

api::json::object node_label_changes(const node_facts& facts, const api::object& node) {
  api::json::object out;
  for (auto& [key, value] : all_labels(facts))
    if (corev1::node(node).labels().find(key) != value) out[key] = value;
  return out;
}

api::json::object lease_object(std::string_view node, std::string_view uid, std::int64_t seconds, api::time_point now) {
  api::json::object metadata{{"name", node}, {"namespace", "kube-node-lease"}};
  if (!uid.empty()) {
    const auto owner = metav1::object_meta_editor(metadata).add_to_owner_references();
    owner.set_api_version("v1").set_kind("Node").set_name(node).set_uid(uid);
  }
  return {{"apiVersion", "coordination.k8s.io/v1"},
          {"kind", "Lease"},
          {"metadata", std::move(metadata)},
          {"spec",
           {{"holderIdentity", node}, {"leaseDurationSeconds", seconds}, {"renewTime", api::format_micro_time(now)}}}};
}

std::optional<api::json::array> addresses_patch(corev1::node_status stored, corev1::node_status own,
                                                bool owns_external_ip) {
  api::json::array reported, foreign;
  for (const auto each : stored.addresses()) {
    const auto type = each.type();
    const bool is_own = type == "InternalIP" || type == "Hostname" || (owns_external_ip && type == "ExternalIP");
    (is_own ? reported : foreign).push_back(each.document());
  }
  auto out = own.addresses().document();
  if (text::equal_json(out, reported)) return std::nullopt;
  out.insert(out.end(), foreign.begin(), foreign.end());
  out.push_back(api::json::object{{"$patch", "replace"}});
  return out;
}

api::json::object extended_resource_changes(const api::json::object& stored, const api::json::object& own) {
  api::json::object changes;
  for (const auto* list : {api::object_at(stored, {"capacity"}), api::object_at(stored, {"allocatable"})}) {
    if (list == nullptr) continue;
    for (const auto& entry : *list) {
      const std::string_view name = entry.key();
      if (name.find('/') == name.npos || api::find(own, {"capacity", name}) != nullptr) continue;
      const auto capacity = api::string_at(stored, {"capacity", name});
      if (capacity == api::string_at(stored, {"allocatable", name})) continue;
      changes[name] = capacity.empty() ? api::json::value() : api::json::value(capacity);
    }
  }
  return changes;
}

} // namespace troupe::policies::node
