#include "policies/apiserver/interface/resource_quota.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/pod.hpp"
#include "policies/apiserver/admission/amounts.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include "policies/apiserver/registry/core/pod/qos.hpp"
#include "policies/framework/events/causes.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::admission {

namespace {

using scope_selector = corev1::scoped_resource_selector_requirement;

constexpr std::array<std::string_view, 7> named_counts{
    "pods", "services", "replicationcontrollers", "resourcequotas", "secrets", "configmaps", "persistentvolumeclaims"};
/// If a quota limits one of these, each container must specify it. That does not apply to any other resource.
constexpr std::array<std::string_view, 6> container_amounts{
    "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"};

const api::quantity& one() {
  static const auto unit = api::quantity::from_units(1);
  return unit;
}

bool is(const api::group_resource& type, std::string_view resource) {
  return type.group.empty() && type.resource == resource;
}

/// Pods that have ended, or whose time to end is over, hold no compute.
bool holds_compute(const json::object& pod, api::time_point now) {
  if (api::is_terminal(pod)) return false;
  auto end = api::parse_time(api::string_at(pod, {"metadata", "deletionTimestamp"}));
  auto grace = std::chrono::seconds(api::int_at(pod, {"metadata", "deletionGracePeriodSeconds"}));
  return !end || now <= *end + grace;
}

void raise_to(json::object& container, std::string_view list, const json::object* held) {
  auto wanted = read_amounts(api::object_at(container, {"resources", list}));
  for (auto& [name, amount] : read_amounts(held))
    if (wanted[name] < amount) api::ensure_object(container, {"resources", list})[name] = amount.text();
}

/// Only a pod whose spec has changed can hold other amounts than it asks for.
bool may_be_resized(const json::object& pod) { return api::int_at(pod, {"metadata", "generation"}) > 1; }

/// Until the kubelet has applied a resize, each container counts with the larger of its spec and its status.
json::object with_held_resources(json::object pod) {
  for (auto [list, status_list] :
       {std::pair{"containers", "containerStatuses"}, {"initContainers", "initContainerStatuses"}}) {
    auto* statuses = api::array_at(pod, {"status", status_list});
    if (!statuses || !api::array_at(pod, {"spec", list})) continue;
    std::map<std::string_view, const json::value*> by_name;
    for (auto& status : *statuses)
      by_name[api::string_at(status, {"name"})] = &status;
    for (auto& container : pod.at("spec").at(list).get_array()) {
      auto found = by_name.find(api::string_at(container, {"name"}));
      if (found == by_name.end() || !container.is_object()) continue;
      raise_to(container.get_object(), "requests", api::object_at(*found->second, {"allocatedResources"}));
      for (auto amounts : {"requests", "limits"})
        raise_to(container.get_object(), amounts, api::object_at(*found->second, {"resources", amounts}));
    }
  }
  return pod;
}

void add_pod(resource_amounts& out, const json::object& pod, api::time_point now) {
  if (!holds_compute(pod, now)) return;
  out["pods"] = one();
  for (auto& [name, amount] : pod_amounts(pod, "requests")) {
    bool extended = name.find('/') != std::string::npos;
    if (!extended) out[name] = amount;
    out["requests." + name] = amount;
  }
  for (auto& [name, amount] : pod_amounts(pod, "limits"))
    if (name == "cpu" || name == "memory" || name == "ephemeral-storage") out["limits." + name] = amount;
}

void add_service(resource_amounts& out, corev1::service service) {
  const auto spec = service.spec();
  const bool balanced = spec.type() == "LoadBalancer";
  out["services.loadbalancers"] = api::quantity::from_units(balanced ? 1 : 0);
  const bool allocates =
      spec.type() == "NodePort" || (balanced && spec.allocate_load_balancer_node_ports().value_or(true));
  std::int64_t node_ports = 0;
  for (const auto port : spec.ports())
    node_ports += allocates || (balanced && port.node_port() != 0);
  out["services.nodeports"] = api::quantity::from_units(node_ports);
}

bool is_resource_claim(const api::group_resource& type) {
  return type.group == "resource.k8s.io" && type.resource == "resourceclaims";
}

/// Charges the worst case: the largest alternative of each class, and a full allocation for the mode All.
void add_devices(resource_amounts& out, const json::object& claim) {
  constexpr std::int64_t allocation_max = 32;
  for (const auto& request : objects_in(api::array_at(claim, {"spec", "devices", "requests"}))) {
    std::map<std::string_view, std::int64_t> counts;
    const auto note = [&](const json::object& wanted) {
      const bool all = api::string_at(wanted, {"allocationMode"}) == "All";
      auto& count = counts[api::string_at(wanted, {"deviceClassName"})];
      count = std::max(count, all ? allocation_max : api::int_at(wanted, {"count"}));
    };
    if (const auto* exactly = api::object_at(request, {"exactly"})) note(*exactly);
    for (const auto& alternative : objects_in(api::array_at(request, {"firstAvailable"})))
      note(alternative);
    for (const auto& [device_class, count] : counts)
      out[fmt::format("{}{}", device_class, devices_suffix)] += api::quantity::from_units(count);
  }
}

void add_claim(resource_amounts& out, const json::object& claim) {
  auto size = api::quantity::parse(api::string_at(claim, {"spec", "resources", "requests", "storage"}, "0"));
  // Lowering the request after a failed expansion does not release the storage that was already allocated.
  auto allocated = api::quantity::parse(api::string_at(claim, {"status", "allocatedResources", "storage"}, "0"));
  if (size && allocated && *size < *allocated) size = allocated;
  auto type = api::string_at(claim, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"},
                             api::string_at(claim, {"spec", "storageClassName"}));
  if (size) out["requests.storage"] = *size;
  if (type.empty()) return;
  out[fmt::format("{}.storageclass.storage.k8s.io/persistentvolumeclaims", type)] = one();
  if (size) out[fmt::format("{}.storageclass.storage.k8s.io/requests.storage", type)] = *size;
}

/// Whether a class name, which may be empty, satisfies a scope selector. No selector means `Exists`.
bool selects_class(scope_selector selector, std::string_view name) {
  const auto operation = selector ? selector.operator_() : "Exists";
  if (operation == "Exists") return !name.empty();
  if (operation == "DoesNotExist") return name.empty();
  return selector.values().contains(name) ? operation == "In" : operation == "NotIn";
}

/// While a volume is being modified, its PVC counts for the old class and for the new one.
bool claim_in_scope(std::string_view scope, scope_selector selector, const json::object& claim) {
  if (scope != "VolumeAttributesClass") return false;
  std::vector<std::string_view> names{
      api::string_at(claim, {"spec", "volumeAttributesClassName"}),
      api::string_at(claim, {"status", "currentVolumeAttributesClassName"}),
      api::string_at(claim, {"status", "modifyVolumeStatus", "targetVolumeAttributesClassName"})};
  std::erase(names, std::string_view());
  if (names.empty()) return selects_class(selector, {});
  return std::ranges::any_of(names, [&](auto name) { return selects_class(selector, name); });
}

bool pod_in_scope(std::string_view scope, scope_selector selector, const json::object& pod) {
  auto best_effort = strategy::qos_class(validation::spec_of(pod)) == "BestEffort";
  bool ends = api::find(pod, {"spec", "activeDeadlineSeconds"});
  if (scope == "BestEffort") return best_effort;
  if (scope == "NotBestEffort") return !best_effort;
  if (scope == "Terminating") return ends;
  if (scope == "NotTerminating") return !ends;
  if (scope == "CrossNamespacePodAffinity") {
    for (auto kind : {"podAffinity", "podAntiAffinity"})
      for (auto list :
           {"requiredDuringSchedulingIgnoredDuringExecution", "preferredDuringSchedulingIgnoredDuringExecution"})
        for (auto& term : api::list_at(pod, {"spec", "affinity", kind, list})) {
          auto* inner = api::object_at(term, {"podAffinityTerm"});
          auto& rule = inner ? *inner : term.as_object();
          if (rule.contains("namespaceSelector") || rule.contains("namespaces")) return true;
        }
    return false;
  }
  return scope == "PriorityClass" && selects_class(selector, api::string_at(pod, {"spec", "priorityClassName"}));
}

/// Lists the limited resources that containers do not specify. A pod with pod-level resources is exempt.
std::string missing_amounts(const json::object& pod, const resource_amounts& hard) {
  for (auto list : {"requests", "limits"})
    if (!read_amounts(api::object_at(pod, {"spec", "resources", list})).empty()) return {};
  std::map<std::string, std::set<std::string>> missing;
  for (auto list : {"containers", "initContainers"})
    for (auto& container : objects_in(api::array_at(pod, {"spec", list})))
      for (auto& [name, amount] : hard) {
        if (std::find(container_amounts.begin(), container_amounts.end(), name) == container_amounts.end()) continue;
        bool limit = name.starts_with("limits.");
        auto plain = name.find('.') == std::string::npos ? name : name.substr(name.find('.') + 1);
        if (!api::find(container, {"resources", limit ? "limits" : "requests", plain}))
          missing[name].insert(std::string(api::string_at(container, {"name"})));
      }
  std::string out;
  for (auto& [name, containers] : missing)
    out += fmt::format("{}{} for: {}", out.empty() ? "" : "; ", name, fmt::join(containers, ","));
  return out;
}

bool covered(const request& req) {
  if (req.ns.empty() || !req.object) return false;
  if (!req.subresource.empty()) return resizes_pod(req);
  if (req.what == operation::create) return true;
  if (req.what != operation::update) return false;
  // Setting a deadline moves a pod into the Terminating scope.
  auto has_deadline = [](const json::object& pod) { return api::find(pod, {"spec", "activeDeadlineSeconds"}); };
  if (is(req.resource, "pods")) return req.old && has_deadline(*req.object) && !has_deadline(*req.old);
  return is(req.resource, "services") || is(req.resource, "persistentvolumeclaims");
}

/// What a write adds to one quota. An update that moves an object into the quota's scope is charged in full.
resource_amounts added_usage(const request& req, const api::object& quota, const lookup& view) {
  auto delta = usage_of(req.resource, *req.object, req.now);
  if (is_resource_claim(req.resource))
    add_extended_usage(delta, *req.object, std::bind_front(&lookup::find, &view), req.now,
                       req.by.name == "system:kube-scheduler");
  if (req.what != operation::update || !req.old || !in_scopes(quota.body(), req.resource, *req.old)) return delta;
  for (auto& [name, amount] : usage_of(req.resource, *req.old, req.now)) {
    auto& left = delta[name];
    left -= amount;
    if (left.negative()) left = {};
  }
  return delta;
}

json::object charged_body(const api::object& quota, const resource_amounts& used) {
  auto body = quota.body();
  auto& target = api::ensure_object(body, {"status", "used"});
  for (auto& [name, amount] : used)
    target[name] = amount.text();
  return body;
}

} // namespace

resource_amounts usage_of(const api::group_resource& type, const json::object& body, api::time_point now) {
  resource_amounts out;
  out["count/" + type.text()] = one();
  if (type.group.empty() && type.resource != "pods" &&
      std::find(named_counts.begin(), named_counts.end(), type.resource) != named_counts.end())
    out[type.resource] = one();
  if (is(type, "pods") && may_be_resized(body))
    add_pod(out, with_held_resources(body), now);
  else if (is(type, "pods"))
    add_pod(out, body, now);
  if (is(type, "services")) add_service(out, body);
  if (is(type, "persistentvolumeclaims")) add_claim(out, body);
  if (is_resource_claim(type)) add_devices(out, body);
  return out;
}

bool counts_for(const api::group_resource& type, std::string_view quota_name) {
  constexpr std::string_view count = "count/";
  if (quota_name.starts_with(count)) return quota_name.substr(count.size()) == type.text();
  if (is_resource_claim(type))
    return quota_name.ends_with(devices_suffix) ||
           (quota_name.starts_with("requests.") && quota_name.find('/') != std::string_view::npos);
  if (!type.group.empty()) return false;
  if (quota_name == type.resource)
    return std::find(named_counts.begin(), named_counts.end(), quota_name) != named_counts.end();
  bool of_storage =
      quota_name == "requests.storage" || quota_name.find(".storageclass.storage.k8s.io/") != std::string_view::npos;
  if (type.resource == "persistentvolumeclaims") return of_storage;
  if (type.resource == "services") return quota_name == "services.loadbalancers" || quota_name == "services.nodeports";
  if (type.resource != "pods" || of_storage) return false;
  return quota_name.starts_with("requests.") || quota_name.starts_with("limits.") ||
         quota_name.starts_with("hugepages-") || quota_name == "cpu" || quota_name == "memory" ||
         quota_name == "ephemeral-storage";
}

bool in_scopes(const json::object& quota, const api::group_resource& type, const json::object& body) {
  const auto spec = corev1::resource_quota(quota).spec();
  const auto selectors = spec.scope_selector().match_expressions();
  if (spec.scopes().empty() && selectors.empty()) return true;
  if (!is(type, "pods") && !is(type, "persistentvolumeclaims")) return false;
  auto* in_scope = is(type, "pods") ? pod_in_scope : claim_in_scope;
  return std::ranges::all_of(spec.scopes(), [&](auto scope) { return in_scope(scope, {}, body); }) &&
         std::ranges::all_of(selectors, [&](auto selector) { return in_scope(selector.scope_name(), selector, body); });
}

api::result<std::vector<quota_charge>> charge_quota(const request& req, const lookup& view) {
  std::vector<quota_charge> charges;
  if (!covered(req)) return charges;
  for (auto& quota : view.list(types::quotas, req.ns)) {
    if (!in_scopes(quota->body(), req.resource, *req.object)) continue;
    auto hard = read_amounts(api::object_at(quota->status(), {"hard"})),
         used = read_amounts(api::object_at(quota->status(), {"used"}));
    if (is(req.resource, "pods") && req.what == operation::create)
      if (auto missing = missing_amounts(*req.object, hard); !missing.empty())
        return refuse(
            req, fmt::format("failed quota: {}: {} {}", quota->name(), causes::quota_needs_requests.text, missing));
    resource_amounts requested, next, exceeded_request, exceeded_used, exceeded_hard;
    std::string unknown;
    for (auto& [name, amount] : added_usage(req, *quota, view)) {
      auto limit = hard.find(name);
      if (limit == hard.end()) continue;
      if (!used.contains(name)) unknown += (unknown.empty() ? "" : ",") + name;
      if (amount.zero()) continue;
      auto total = used[name];
      total += amount;
      next[name] = total;
      if (total <= limit->second) continue;
      exceeded_request[name] = amount;
      exceeded_used[name] = used[name];
      exceeded_hard[name] = limit->second;
    }
    if (!unknown.empty())
      return refuse(req, fmt::format("status unknown for quota: {}, resources: {}", quota->name(), unknown));
    if (!exceeded_request.empty())
      return refuse(req, fmt::format("{}: {}, requested: {}, used: {}, limited: {}", causes::quota_exceeded.text,
                                     quota->name(), text_of(exceeded_request), text_of(exceeded_used),
                                     text_of(exceeded_hard)));
    if (!next.empty() && !req.dry_run) charges.push_back({quota, charged_body(*quota, next)});
  }
  return charges;
}

namespace {

/// Users can copy the annotation and the owner reference, so only one claim of a pod is accepted as the pod's own.
resource_amounts usage_of_owner(resourcev1::resource_claim claim, const object_finder& find, api::time_point now,
                                bool from_scheduler) {
  const auto owner =
      claim.metadata().owner_references().find_if([](auto each) { return each.controller().value_or(false); });
  if (!dra::is_extended_claim(claim) || owner.kind() != "Pod") return {};
  const auto pod = find(types::pods, {std::string(claim.ns()), std::string(owner.name())});
  if (!pod || pod->uid() != owner.uid()) return {};
  std::string expected(corev1::pod(*pod).status().extended_resource_claim_status().resource_claim_name());
  if (expected.empty()) expected = dra::extended_claim_name(*pod);
  return from_scheduler || claim.name() == expected ? usage_of(types::pods, pod->body(), now) : resource_amounts();
}

} // namespace

void add_extended_usage(resource_amounts& usage, const json::object& claim, const object_finder& find,
                        api::time_point now, bool from_scheduler) {
  resource_amounts added;
  for (const auto& [name, count] : usage) {
    if (!name.ends_with(devices_suffix)) continue;
    const auto class_name = name.substr(0, name.size() - devices_suffix.size());
    added[fmt::format("requests.{}{}", dra::class_resource_prefix, class_name)] += count;
    const auto device_class = find(dra::classes_type, {"", class_name});
    if (!device_class) continue;
    if (const auto resource = resourcev1::device_class(*device_class).spec().extended_resource_name())
      added[fmt::format("requests.{}", *resource)] += count;
  }
  auto charged = usage_of_owner(claim, find, now, from_scheduler);
  for (auto& [name, count] : added)
    if (count > charged[name]) usage[name] = count -= charged[name];
}

void find_device_quota_inputs(const request& req, const lookup& view, references& out) {
  if (req.resource != dra::claims_type || req.what != operation::create || view.list(types::quotas, req.ns).empty())
    return;
  // The claim is not validated yet. A valid one has at most 32 requests with 8 alternatives, and a count of its own.
  constexpr std::size_t entries_max = 257;
  auto usage = usage_of(req.resource, *req.object, req.now);
  if (usage.size() > entries_max) return;
  const auto record = [&](const api::group_resource& type, const api::object_key& key) {
    if (!key.name.empty()) out.push_back({type, {type == types::pods ? req.ns : "", key.name}, false});
    return api::object_ptr();
  };
  add_extended_usage(usage, *req.object, record, req.now);
}

} // namespace troupe::policies::admission
