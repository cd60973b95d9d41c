#include "policies/diagnostics/inspector/gather.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/views/admissionregistration_v1.hpp"
#include "policies/diagnostics/inspector/placement.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;
constexpr std::size_t children_max = 20; ///< of one object, looked into
constexpr int depth_max = 3;             ///< Deployment, ReplicaSet, Pod
constexpr std::size_t nodes_max = 500;   ///< looked through for taints
constexpr std::size_t tainted_max = 5;   ///< of those, named for one pod

bool owned_by(const json::object& o, std::string_view uid) {
  const metav1::object_meta metadata = api::find(o, {"metadata"});
  return std::ranges::any_of(metadata.owner_references(), [&](auto owner) { return owner.uid() == uid; });
}

/// A mutating webhook has all fields of a validating one.
using webhook_configuration = admissionregistrationv1::validating_webhook_configuration;

struct reader {
  notebook& notes;

  /// What cannot be listed is left out: the rest tells as much.
  const std::vector<json::object>& list(const reading& r) {
    static const std::vector<json::object> none;
    auto* found = r.type ? notes.find(r) : nullptr;
    return found && *found ? **found : none;
  }

  std::optional<json::object> object(const std::string& type, const std::string& ns, std::string_view name) {
    auto& found = list({find_type(type), ns, std::string(name), {}, {}});
    return found.empty() ? std::nullopt : std::optional(found.front());
  }

  std::vector<json::object> owned(const std::string& type, const std::string& ns, std::string_view uid) {
    std::vector<json::object> out;
    for (auto& o : list({find_type(type), ns, {}, {}, {}}))
      if (owned_by(o, uid)) out.push_back(o);
    return out;
  }

  std::vector<json::object> children(const json::object& o, const std::string& ns) {
    auto kind = api::string_at(o, {"kind"}), uid = api::object_view(o).uid();
    if (kind == "Deployment") return owned("replicasets.apps", ns, uid);
    if (kind == "CronJob") return owned("jobs.batch", ns, uid);
    for (auto* owner : {"ReplicaSet", "StatefulSet", "DaemonSet", "Job", "ReplicationController"})
      if (kind == owner) return owned("pods", ns, uid);
    if (kind == "Pod") return claims(o, ns);
    if (kind == "PersistentVolumeClaim") return volume(o);
    if (kind == "Service") return backends(o, ns);
    if (kind.ends_with("WebhookConfiguration")) return servers(o);
    if (kind == "Namespace" && api::object_view(o).deleting())
      return content(std::string(api::object_view(o).name()));
    return {};
  }

  /// The pods that a Service selects; for one without a selector what somebody has written instead.
  std::vector<json::object> backends(corev1::service service, const std::string& ns) {
    const auto labels = selector_text(service);
    if (!labels.empty()) return list({find_type("pods"), ns, {}, labels, {}});
    auto name = fmt::format("kubernetes.io/service-name={}", service.name());
    return list({find_type("endpointslices"), ns, {}, name, {}});
  }

  std::optional<json::object> service_of(admissionregistrationv1::validating_webhook webhook) {
    const auto service = webhook.client_config().service();
    return service ? object("services", std::string(service.ns()), service.name()) : std::nullopt;
  }

  /// The Services of a configuration's webhooks, and the workloads behind them.
  std::vector<json::object> servers(webhook_configuration configuration) {
    std::vector<json::object> out;
    for (const auto each : configuration.webhooks()) {
      const auto service = service_of(each);
      if (!service || std::find(out.begin(), out.end(), *service) != out.end()) continue;
      out.push_back(*service);
      const std::string ns(corev1::service(*service).ns());
      for (auto* type : {"deployments.apps", "daemonsets.apps", "statefulsets.apps"})
        for (auto& workload : list({find_type(type), ns, {}, {}, {}}))
          if (runs_pods_of(workload, *service)) out.push_back(workload);
    }
    return out;
  }

  std::optional<webhook_evidence> webhook(const std::string& name) {
    for (auto* type : {"mutatingwebhookconfigurations", "validatingwebhookconfigurations"})
      for (auto& configuration : list({find_type(type), {}, {}, {}, {}}))
        for (const auto each : webhook_configuration(configuration).webhooks())
          if (each.name() == name)
            return webhook_evidence{name, name_of(configuration), service_of(each).value_or(json::object())};
    return std::nullopt;
  }

  std::vector<json::object> claims(corev1::pod pod, const std::string& ns) {
    std::vector<json::object> out;
    for (const auto v : pod.spec().volumes())
      if (auto name = v.persistent_volume_claim().claim_name(); !name.empty())
        if (auto found = object("persistentvolumeclaims", ns, name)) out.push_back(std::move(*found));
    for (auto& entry : dra::claims_of(pod))
      if (!entry.claim.empty())
        if (auto found = object(dra::claims_type.text(), ns, entry.claim)) out.push_back(std::move(*found));
    return out;
  }

  std::vector<json::object> volume(corev1::persistent_volume_claim claim) {
    auto name = claim.spec().volume_name();
    auto found = name.empty() ? std::nullopt : object("persistentvolumes", {}, name);
    return found ? std::vector{std::move(*found)} : std::vector<json::object>();
  }

  std::vector<json::object> content(const std::string& ns) {
    std::vector<json::object> out;
    auto& all = schema::registry::builtin();
    for (auto& type : all.all()) {
      if (!type.stored() || !type.namespaced || all.find_stored(type.storage) != &type) continue;
      auto& some = list({&type, ns, {}, {}, {}, children_max});
      out.insert(out.end(), some.begin(), some.end());
    }
    return out;
  }

  std::vector<evidence> tainted_nodes(const json::object& pod) {
    std::vector<evidence> out;
    for (auto& node : list({find_type("nodes"), {}, {}, {}, {}, nodes_max}))
      if (out.size() < tainted_max && !taints_against(pod, node).empty()) out.push_back(read(node, {}, depth_max));
    return out;
  }

  evidence read(json::object o, const std::string& ns, int depth) {
    evidence e;
    auto kind = api::string_at(o, {"kind"});
    auto about = fmt::format("involvedObject.uid={}", api::object_view(o).uid());
    e.events = list({find_type("events"), ns.empty() ? "default" : ns, {}, {}, about});
    if (auto node = corev1::pod(o).spec().node_name(); !node.empty())
      e.node = object("nodes", {}, node).value_or(json::object());
    e.children = children(o, ns);
    if (kind == "PersistentVolumeClaim" && !e.children.empty())
      if (auto node = home_of(e.children.front()); !node.empty())
        e.node = object("nodes", {}, node).value_or(json::object());
    if (auto controller = controller_of(kind); !controller.empty()) e.controlled = notes.runs(controller);
    e.outage = notes.outage(o);
    if (auto failed = failed_webhook(o, e.events); !failed.empty()) e.webhook = webhook(failed);
    if (kind == "Pod" && waits_for_taints(o)) e.tainted = tainted_nodes(o);
    if (kind != "Namespace" && depth < depth_max)
      for (auto& child : e.children) {
        if (e.below.size() == children_max) break;
        const std::string child_ns(api::object_view(child).ns());
        e.below.push_back(read(child, child_ns.empty() ? ns : child_ns, depth + 1));
      }
    e.object = std::move(o);
    return e;
  }
};

void flatten_into(const evidence& e, cast_of_objects& out) {
  out.objects.push_back(e.object);
  out.events.insert(out.events.end(), e.events.begin(), e.events.end());
  for (auto& each : e.below) flatten_into(each, out);
}

} // namespace

std::map<std::string, std::string> query_of(const reading& r) {
  std::map<std::string, std::string> out;
  if (!r.labels.empty()) out["labelSelector"] = r.labels;
  if (!r.fields.empty()) out["fieldSelector"] = r.fields;
  if (r.limit > 0) out["limit"] = std::to_string(r.limit);
  return out;
}

void notebook::learn(const reading& r, read_answer a) {
  if (a)
    for (auto& o : *a) o["kind"] = r.type->gvk.kind; // Items of lists do not say what they are.
  answers_.insert_or_assign(r, std::move(a));
}

void notebook::learn(std::optional<std::vector<node_sample>> nodes) {
  actors_requested_ = true;
  nodes_ = std::move(nodes);
}

const read_answer* notebook::find(const reading& r) {
  auto at = answers_.find(r);
  if (at != answers_.end()) return &at->second;
  if (std::find(gaps_.reads.begin(), gaps_.reads.end(), r) == gaps_.reads.end()) gaps_.reads.push_back(r);
  return nullptr;
}

std::optional<bool> notebook::runs(const std::string& label) {
  if (!actors_requested_) gaps_.actors = true;
  if (!nodes_) return std::nullopt;
  std::optional<bool> out = false;
  for (const auto& node : *nodes_) {
    if (std::ranges::find(node.actors, label, &actor_sample::label) != node.actors.end()) return true;
    const bool may_run = !node.components || node.components->has(cluster::component::controller_manager);
    if (may_run && !node.error.empty()) out.reset();
  }
  return out;
}

std::optional<reason> notebook::outage(const json::object& object) {
  const auto awaited = awaited_component(object);
  if (!awaited) return std::nullopt;
  if (!actors_requested_) gaps_.actors = true;
  return nodes_ ? outage_of(*awaited, object, *nodes_) : std::nullopt;
}

tl::expected<evidence, read_error> gather(const target& of, const std::string& ns, notebook& notes) {
  auto within = of.type->namespaced ? ns : std::string();
  auto* found = notes.find({of.type, within, of.name, {}, {}});
  if (!found) return evidence{};
  if (!*found) return tl::make_unexpected(found->error());
  if ((*found)->empty()) return tl::make_unexpected(read_error{0, "the response contains no object"});
  return reader{notes}.read((*found)->front(), within, 1);
}

cast_of_objects flatten(const evidence& e) {
  cast_of_objects out;
  flatten_into(e, out);
  return out;
}

json::object trace_of(const target& gone, const std::string& ns) {
  json::object metadata{{"name", gone.name}};
  if (gone.type->namespaced) metadata["namespace"] = ns;
  return {{"kind", gone.type->gvk.kind}, {"metadata", std::move(metadata)}};
}

noted_ways read_ways(const json::object& answers, const std::vector<json::object>& objects) {
  noted_ways out;
  for (auto& o : objects)
    if (auto steps = read_steps(answers, noted_name(o)); !steps.empty()) out[name_of(o)] = std::move(steps);
  return out;
}

} // namespace troupe::policies::inspection
