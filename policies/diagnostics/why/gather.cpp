#include "policies/diagnostics/why/gather.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/views/admissionregistration_v1.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/checks.hpp"
#include "policies/diagnostics/why/failure_rules.hpp"
#include "policies/diagnostics/why/references.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;
constexpr std::size_t children_max = 20; ///< Of one object, examined
constexpr int depth_max = 7;             ///< Ingress, Service, Deployment, ReplicaSet, Pod, claim, volume
constexpr std::size_t nodes_max = 500;   ///< Searched for taints
constexpr std::size_t tainted_max = 5;   ///< Of those, named for one pod
constexpr std::size_t elsewhere_max = 3; ///< Namespaces that are named for a missing object
constexpr int dependency_depth = 3;
constexpr int not_found = 404;

/// Whether a container of the pod can have tried to connect to something that still matters.
bool has_started(corev1::pod pod) {
  const auto has_run = [](corev1::container_status each) {
    return !each.state().waiting() || each.restart_count() > 0;
  };
  const auto status = pod.status();
  return !pod.deleting() && status.phase() != "Succeeded" &&
         (status.phase() == "Running" || std::ranges::any_of(status.container_statuses(), has_run) ||
          std::ranges::any_of(status.init_container_statuses(), has_run));
}

/// Each pod gets a copy of its ConfigMaps and Secrets, and no rule reads a large file other than a certificate.
json::object without_large_values(const json::object& source) {
  constexpr std::size_t value_bytes_max = 1024;
  json::object out;
  for (const auto& member : source)
    if (member.key() != "data" && member.key() != "binaryData") out.emplace(member.key(), member.value());
  if (auto* metadata = out["metadata"].if_object()) metadata->erase("annotations");
  auto& keys = out["keys"].emplace_array(); // Includes the keys of omitted values.
  for (const auto* section : {"data", "binaryData"})
    for (const auto& [key, value] : api::string_map(api::find(source, {section})))
      keys.emplace_back(key);
  auto& data = out["data"].emplace_object();
  for (const auto& [key, value] : api::string_map(api::find(source, {"data"})))
    if (value.size() <= value_bytes_max || key == "tls.crt" || key == "tls.key") data.emplace(key, value);
  return out;
}

json::object ports_only(corev1::pod pod) {
  json::array containers;
  for (const auto each : pod.spec().containers())
    containers.push_back(json::object{{"ports", each.ports().document()}});
  return {{"containers", std::move(containers)}};
}

/// Sorts current problems first, then pods that have restarted, then failed pods, then the rest.
int urgency(const json::object& object) {
  const bool is_pod = known_kind(object) == "Pod";
  if (!settled(object)) return is_pod && api::is_terminal(object) ? 2 : 0;
  const auto statuses = corev1::pod(object).status().container_statuses();
  return std::ranges::any_of(statuses, [](auto status) { return status.restart_count() > 0; }) ? 1 : 3;
}

/// The taints and faults of a node do not matter to a pod that does not select it.
bool passes_node_selector(corev1::pod pod, corev1::node node) {
  for (const auto& [key, value] : pod.spec().node_selector())
    if (node.labels().find(key) != value) return false;
  return true;
}

/// A mutating webhook has all fields of a validating one.
using webhook_configuration = admissionregistrationv1::validating_webhook_configuration;

/// Reads the evidence for one object.
struct reader {
  notebook& notes;
  gather_scope scope;
  std::set<std::string> unreadable = {};

  /// For a read that only improves a message, so that its failure does not make the result incomplete.
  std::span<const json::object> hints(const reading& r) const {
    const auto* found = notes.find(r);
    return found && *found ? std::span(**found) : std::span<const json::object>();
  }

  /// Returns no objects for a read that is pending or has failed.
  const std::vector<json::object>& list(const reading& r) {
    static const std::vector<json::object> none;
    const auto* found = r.type ? notes.find(r) : nullptr;
    if (found && !*found && found->error().code != not_found) unreadable.insert(r.type->resource.resource);
    return found && *found ? **found : none;
  }

  std::optional<json::object> object(const std::string& type, const std::string& ns, std::string_view name) {
    auto& found = list({find_type(type), ns, std::string(name), {}, {}});
    return found.empty() ? std::nullopt : std::optional(found.front());
  }

  std::vector<json::object> owned(const std::string& type, const std::string& ns, std::string_view uid) {
    const reading all{find_type(type), ns, {}, {}, {}};
    return list(all).empty() ? std::vector<json::object>() : notes.owned(all, uid);
  }

  /// Returns the workloads and pods that an operator has created for a custom resource.
  std::vector<json::object> operands(const std::string& ns, std::string_view uid) {
    std::vector<json::object> out;
    for (const auto* type : {"deployments.apps", "statefulsets.apps", "daemonsets.apps", "pods"})
      std::ranges::move(owned(type, ns, uid), std::back_inserter(out));
    return out;
  }

  std::vector<json::object> workloads_behind(const json::object& service) {
    std::vector<json::object> out;
    for (const auto* type : {"deployments.apps", "daemonsets.apps", "statefulsets.apps"})
      for (const auto& workload : list({find_type(type), std::string(corev1::service(service).ns()), {}, {}, {}}))
        if (runs_pods_of(workload, service)) out.push_back(workload);
    return out;
  }

  std::vector<json::object> children(const json::object& o, const std::string& ns) {
    auto kind = known_kind(o), uid = api::object_view(o).uid();
    if (kind.empty()) return operands(ns, uid);
    if (kind == "Deployment") return owned("replicasets.apps", ns, uid);
    if (kind == "CronJob") return owned("jobs.batch", ns, uid);
    for (auto* owner : {"ReplicaSet", "StatefulSet", "DaemonSet", "Job", "ReplicationController"})
      if (kind == owner) return owned("pods", ns, uid);
    if (kind == "Pod") return claims(o, ns);
    if (kind == "PersistentVolumeClaim") return volume(o);
    if (kind == "Service") return backends(o, ns);
    if (kind.ends_with("WebhookConfiguration")) return servers(o);
    if (kind == "Namespace" && api::object_view(o).deleting()) return content(std::string(api::object_view(o).name()));
    return {};
  }

  /// The pods that a Service selects; without a selector, its manually created endpoints.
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
      std::ranges::move(workloads_behind(*service), std::back_inserter(out));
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
    // A volume is not bound again after its claim was deleted, even to a claim of the same name.
    if (name.empty())
      if (const auto* all = notes.find({find_type("persistentvolumes"), {}, {}, {}, {}}); all && *all)
        for (const corev1::persistent_volume each : **all)
          if (const auto former = each.spec().claim_ref();
              each.status().phase() == "Released" && former.name() == claim.name() && former.ns() == claim.ns() &&
              each.spec().storage_class_name() == claim.spec().storage_class_name().value_or(""))
            return {each.document()};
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
    for (const auto* type : notes.custom_types().value_or(std::vector<const schema::descriptor*>()))
      if (type->namespaced) std::ranges::copy(list({type, ns, {}, {}, {}, children_max}), std::back_inserter(out));
    return out;
  }

  std::vector<evidence> tainted_nodes(const json::object& pod) {
    std::vector<evidence> out;
    for (auto& node : list({find_type("nodes"), {}, {}, {}, {}, nodes_max}))
      if (out.size() < tainted_max && passes_node_selector(pod, node) && !taints_against(pod, node).empty())
        out.push_back(reader{notes, scope}.read(node, depth_max));
    return out;
  }

  /// Adds the object to `e.missing` if it does not exist. Returns null then, or if it cannot be read.
  const json::object* resolve(evidence& e, reference wanted) {
    const auto* type = notes.type(wanted.group.empty() ? wanted.kind : wanted.kind + "." + wanted.group);
    if (!type) return nullptr;
    const reading one{type, type->namespaced ? wanted.ns : "", wanted.name, {}, {}};
    if (const auto& found = list(one); !found.empty()) return &found.front();
    if (const auto* answer = notes.find(one); !answer || *answer || answer->error().code != not_found) return nullptr;
    const bool is_everywhere = wanted.kind == "ServiceAccount" && wanted.name == "default";
    if (type->namespaced && !is_everywhere)
      for (const api::object_view other : hints(named_anywhere(type, wanted.name)))
        if (other.ns() != wanted.ns && other.uid() != api::object_view(e.object).uid() &&
            wanted.elsewhere.size() < elsewhere_max)
          wanted.elsewhere.emplace_back(other.ns());
    e.missing.push_back(std::move(wanted));
    return nullptr;
  }

  /// Returns the objects of the references that are followed.
  std::vector<json::object> read_references(evidence& e) {
    std::vector<json::object> out;
    if (api::object_view(e.object).deleting()) return out;
    for (const auto& each : references_of(e.object))
      if (const auto* found = resolve(e, each))
        each.followed ? out.push_back(*found) : e.referenced.push_back(without_large_values(*found));
    if (known_kind(e.object) != "Pod" || !api::is_active(e.object)) return out;
    const std::string ns(api::object_view(e.object).ns());
    for (const auto& use : config_read_at_start(e.object))
      if (!find_referenced(e, use.kind, use.name)) // It is optional.
        for (const auto& found : list({find_type(use.kind), ns, std::string(use.name), {}, {}}))
          e.referenced.push_back(without_large_values(found));
    return out;
  }

  std::optional<json::object> namespace_labels(const std::string& name) {
    const auto found = object("namespaces", {}, name);
    return found ? std::optional(api::object_view(*found).labels().document()) : std::nullopt;
  }

  /// Examines the Services that a pod's configuration names, but not those that their pods name in turn.
  void read_dependencies(evidence& e, const std::string& ns) {
    for (auto& needed : dependencies_of(e)) {
      if (needed.is_ambiguous && hints({find_type("namespaces"), {}, needed.ns, {}, {}}).empty()) continue;
      const auto missing_before = e.missing.size();
      const auto* service =
          resolve(e, {"backend in " + needed.source, {}, "Service", needed.ns, needed.name, true, details::dependency});
      if (e.missing.size() > missing_before && e.missing.back().elsewhere.empty() && settled(e.object) &&
          (!needed.is_certain || needed.is_ambiguous))
        e.missing.back().detail = harmless;
      if (!service) continue;
      if (!find_service(e, needed.ns, needed.name))
        e.below.push_back(reader{notes, gather_scope::without_dependencies}.read(*service, dependency_depth));
      e.policies = list({find_type("networkpolicies"), ns, {}, {}, {}});
      if (!e.policies.empty() || !find_service(e, needed.ns, needed.name)->policies.empty()) {
        needed.client_labels = namespace_labels(ns);
        needed.server_labels = namespace_labels(needed.ns);
      }
      e.dependencies.push_back(std::move(needed));
    }
  }

  void read_listeners(evidence& e) {
    const corev1::pod pod = e.object;
    const std::string node(pod.spec().node_name());
    const bool runs = pod.status().phase() == "Running" || pod.status().init_container_statuses().find_if(
                                                               [](auto each) { return bool(each.state().running()); });
    if (scope == gather_scope::objects || node.empty() || !runs) return;
    // A request to a lost node would only time out.
    const bool is_lost = !e.node.empty() && !api::is_node_ready(e.node);
    const bool knows_node = notes.find({find_type("nodes"), {}, node, {}, {}}) != nullptr;
    const auto* page = knows_node && !is_lost ? notes.query({node_query::topic::listeners, node}) : nullptr;
    if (const auto* found = page && *page ? (*page)->if_contains(pod.uid()) : nullptr) {
      const api::string_list addresses(found);
      e.listeners.emplace(addresses.begin(), addresses.end());
    } else if (api::is_pod_ready(pod)) { // No check depends on the listeners of other pods.
      (page && !*page && page->error().code != not_found ? unreadable : e.unavailable).insert(listeners_source);
    }
  }

  void read_throttling(evidence& e) {
    const corev1::pod pod = e.object;
    const auto is_limited = [&](corev1::container each) { return !cpu_limit_of(pod, each).empty(); };
    const auto containers = api::init_and_regular_containers(pod.spec());
    if (!api::is_active(pod) || std::ranges::none_of(containers, is_limited)) return;
    const node_query query{node_query::topic::throttling, std::string(pod.spec().node_name())};
    // A request to a lost node would only time out.
    const auto* page = api::is_node_ready(e.node) ? notes.query(query) : nullptr;
    if (page && *page) e.throttling = api::object_or_empty(**page, {pod.uid()});
    if (e.throttling.empty()) e.unavailable.insert(throttling_source);
  }

  void read_node(evidence& e) {
    const auto kind = known_kind(e.object);
    const auto name = kind == "Pod" ? corev1::pod(e.object).spec().node_name()
                      : kind == "PersistentVolumeClaim" && !e.children.empty() ? home_of(e.children.front())
                                                                               : "";
    if (!name.empty()) e.node = object("nodes", {}, name).value_or(json::object());
  }

  /// Returns a cordoned node that runs a pod of the budget, or an empty object.
  json::object cordoned_node_of(const json::object& budget, const std::string& ns) const {
    const auto selector = api::label_selector::from_document(api::object_at(budget, {"spec", "selector"}));
    if (!selector || api::int_at(budget, {"status", "disruptionsAllowed"}) > 0) return {};
    for (const corev1::pod pod : hints({find_type("pods"), ns, {}, {}, {}}))
      if (api::is_active(pod) && !pod.spec().node_name().empty() && selector->matches(pod.labels()))
        for (const auto& node : hints({find_type("nodes"), {}, std::string(pod.spec().node_name()), {}, {}}))
          if (corev1::node(node).spec().unschedulable()) return node;
    return {};
  }

  void read_neighbors(evidence& e, const std::string& ns) {
    const auto kind = known_kind(e.object);
    const bool selects = kind == "Service" && !corev1::service(e.object).spec().selector().empty();
    if (selects) e.policies = list({find_type("networkpolicies"), ns, {}, {}, {}});
    if (kind == "PodDisruptionBudget") e.siblings = list({find_type(kind), ns, {}, {}, {}});
    if (kind == "PodDisruptionBudget") e.node = cordoned_node_of(e.object, ns);
    const bool has_no_pods = selects && e.children.empty();
    const auto is_exclusive = [](corev1::persistent_volume_claim claim) {
      return claim.spec().access_modes().contains("ReadWriteOncePod");
    };
    if (kind == "Pod" && corev1::pod(e.object).spec().node_name().empty() &&
        std::ranges::any_of(e.children, is_exclusive))
      for (const corev1::pod pod : hints({find_type("pods"), ns, {}, {}, {}}))
        if (!pod.spec().node_name().empty() && !api::is_terminal(pod)) e.pods.push_back(pod.document());
    const auto add = [&](std::string_view name, api::string_map labels) {
      e.pods.push_back({{"metadata", json::object{{"name", name}, {"labels", labels.document()}}}});
    };
    if (kind == "NetworkPolicy" || e.siblings.size() > 1 || (selects && (e.children.empty() || !e.policies.empty())))
      for (const corev1::pod pod : list({find_type("pods"), ns, {}, {}, {}})) {
        add(pod.name(), pod.labels());
        if (has_no_pods) e.pods.back()["spec"] = ports_only(pod);
      }
    if (has_no_pods) e.siblings = list({find_type(kind), ns, {}, {}, {}});
    // A NetworkPolicy may admit only the pods of a CronJob that is between two runs.
    if (!e.policies.empty() && !e.children.empty())
      for (const batchv1::cron_job each : hints({find_type("cronjobs.batch"), ns, {}, {}, {}}))
        add(each.name(), each.spec().job_template().spec().template_().labels());
    if (selects && e.children.empty() && notes.find({find_type("pods"), ns, {}, selector_text(e.object), {}}) &&
        workloads_behind(e.object).empty())
      for (const auto& other : hints({find_type("pods"), {}, {}, selector_text(e.object), {}, elsewhere_max}))
        // Another copy of the application, such as one for staging, has a Service of its own.
        if (!is_selected(other, hints({find_type(kind), std::string(corev1::pod(other).ns()), {}, {}, {}})))
          e.referenced.push_back(other);
  }

  /// Returns the objects to examine below `e`. If there are too many, those with a problem come first.
  std::vector<json::object> dependents(evidence& e) {
    const auto kind = known_kind(e.object);
    auto out = read_references(e);
    if (kind == "Service" && e.children.empty()) std::ranges::move(workloads_behind(e.object), std::back_inserter(out));
    const auto limit = children_max + out.size(); // Replicas are alike, but each reference is different.
    const auto blocks_deletion = [](api::object_view child) { return child.deleting(); };
    std::ranges::copy_if(e.children, std::back_inserter(out),
                         [&](const json::object& child) { return kind != "Namespace" || blocks_deletion(child); });
    if (out.size() > limit) {
      std::ranges::stable_sort(out, {}, urgency);
      out.resize(limit);
      e.unavailable.insert(further_dependents);
    }
    return out;
  }

  evidence read(const json::object& o, int depth) {
    evidence e;
    e.object = o;
    const std::string ns(api::object_view(o).ns());
    const auto kind = known_kind(o);
    e.events = list(events_about(ns.empty() ? "default" : ns, api::object_view(o).uid()));
    e.children = children(o, ns);
    read_node(e);
    read_neighbors(e, ns);
    if (kind == "Pod" && !api::is_pod_ready(o)) read_listeners(e);
    if (kind == "Pod" && scope != gather_scope::objects && has_started(o)) {
      read_failures(e, notes, depth == 1);
      read_throttling(e);
    }
    if (auto controller = controller_of(kind); !controller.empty()) e.controlled = notes.runs(controller);
    if (!kind.empty()) e.outage = notes.outage(o);
    if (auto failed = failed_webhook(o, e.events); !failed.empty()) e.webhook = webhook(failed);
    if (kind == "Pod" && waits_for_taints(o)) e.tainted = tainted_nodes(o);
    std::set<std::string> templates;
    for (const auto& each : dependents(e)) {
      if (depth == depth_max) break;
      const bool is_pod = known_kind(each) == "Pod";
      // Replicas have the same dependencies, so one of them stands for all.
      const bool is_replica = is_pod && has_started(each) && !templates.insert(template_key(each)).second;
      reader next{notes, is_replica && scope == gather_scope::all ? gather_scope::without_dependencies : scope};
      e.below.push_back(next.read(each, depth + 1));
      if (kind == "Service" && is_pod && api::is_pod_ready(each)) read_listeners(e.below.back());
    }
    if (kind == "Pod" && scope == gather_scope::all && has_started(o)) read_dependencies(e, ns);
    for (const auto& each : e.below) {
      unreadable.insert(each.unreadable.begin(), each.unreadable.end());
      e.unavailable.insert(each.unavailable.begin(), each.unavailable.end());
    }
    e.unreadable = unreadable;
    return e;
  }
};

void flatten_into(const evidence& e, cast_of_objects& out) {
  out.objects.push_back(e.object);
  out.events.insert(out.events.end(), e.events.begin(), e.events.end());
  for (auto& each : e.below)
    flatten_into(each, out);
}

} // namespace

std::string template_key(corev1::pod pod) {
  const auto owners = pod.metadata().owner_references();
  return fmt::format("{} {} {}", owners.empty() ? pod.uid() : owners[0].uid(), pod.labels()["controller-revision-hash"],
                     pod.status().phase());
}

tl::expected<target, read_error> resolve_target(std::string_view text, notebook& notes) {
  bool is_custom = false;
  auto found = find_target(text, [&](std::string_view name) {
    is_custom = !find_type(name);
    return notes.type(name);
  });
  if (found) return std::move(*found);
  if (is_custom)
    if (const auto types = notes.custom_types(); !types) return tl::make_unexpected(types.error());
  return tl::make_unexpected(read_error{400, found.error().message(), "BadRequest"});
}

evidence evidence_for(const json::object& object, notebook& notes, gather_scope scope) {
  return reader{notes, scope}.read(object, 1);
}

tl::expected<evidence, read_error> gather(const target& of, const std::string& ns, notebook& notes,
                                          gather_scope scope) {
  auto within = of.type->namespaced ? ns : std::string();
  auto* found = notes.find({of.type, within, of.name, {}, {}});
  if (!found) return evidence{};
  if (!*found) return tl::make_unexpected(found->error());
  if ((*found)->empty()) return tl::make_unexpected(read_error{0, "the response contains no object"});
  return evidence_for((*found)->front(), notes, scope);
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
