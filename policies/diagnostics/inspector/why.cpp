#include "policies/diagnostics/inspector/why.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/discovery_v1.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/apiserver/interface/missing.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

metav1::condition condition(const json::object& o, std::string_view type) {
  return api::find_condition(conditions_of(o), type);
}
bool has(const json::object& o, std::string_view type, std::string_view status) {
  return condition(o, type).status() == status;
}
std::string_view or_default(std::string_view value, std::string_view fallback) {
  return value.empty() ? fallback : value;
}
bool is(const json::object& o, std::string_view kind) { return api::string_at(o, {"kind"}) == kind; }

constexpr std::array node_troubles{"MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"};

/// Collects what one object says; says the same only once.
struct witness {
  const evidence& e;
  std::vector<reason>& out;

  void say(std::string_view code, std::string text) {
    reason r{name_of(e.object), std::string(code), std::move(text)};
    if (std::find(out.begin(), out.end(), r) == out.end()) out.push_back(std::move(r));
  }
  /// The condition in its own words, if it has that status.
  bool say_condition(std::string_view type, std::string_view status) {
    const auto c = condition(e.object, type);
    if (c.status() != status) return false;
    const auto code = c.reason(), text = c.message();
    say(code.empty() ? type : code,
        text.empty() ? fmt::format("the condition {} is {}", type, status) : std::string(text));
    return true;
  }
  /// The newest warning; where that only tells of the next try, the failure before it.
  void say_warning() {
    auto newest = newest_warning([](corev1::event) { return true; });
    if (is_retry(newest))
      if (auto cause = newest_warning([](auto event) { return event.reason() == "Failed" && !is_retry(event); }))
        newest = cause;
    if (newest) say(newest.reason(), std::string(newest.message()));
  }
  /// The kubelet records these in addition to the event that has the cause.
  static bool is_retry(corev1::event event) {
    return event.reason() == "BackOff" || event.message() == "Error: ErrImagePull" ||
           event.message() == "Error: ImagePullBackOff";
  }
  template <class Predicate> corev1::event newest_warning(Predicate accepts) const {
    corev1::event newest;
    std::optional<api::time_point> at;
    for (const corev1::event event : e.events) {
      if (event.type() != "Warning" || !accepts(event)) continue;
      const auto time = std::max({event.last_timestamp(), event.event_time(), event.series().last_observed_time()});
      if (time >= at) {
        newest = event;
        at = time;
      }
    }
    return newest;
  }
};

void deletion(witness& w) {
  auto& o = w.e.object;
  std::size_t before = w.out.size();
  auto since = api::string_at(o, {"metadata", "deletionTimestamp"});
  if (auto* finalizers = api::array_at(o, {"metadata", "finalizers"}))
    for (auto& f : *finalizers) {
      std::string name = f.is_string() ? std::string(f.get_string()) : json::serialize(f);
      if (name == "foregroundDeletion") {
        for (auto& child : w.e.children)
          w.say("Dependent", fmt::format("{} must be deleted first", name_of(child)));
        continue;
      }
      w.say("Finalizer",
            fmt::format("the finalizer {} has not been removed by its controller; deletion was requested at {}", name,
                        since));
    }
  if (is(o, "Namespace")) {
    for (auto* type : {"NamespaceDeletionDiscoveryFailure", "NamespaceDeletionContentFailure",
                       "NamespaceContentRemaining", "NamespaceFinalizersRemaining"})
      w.say_condition(type, "True");
    for (auto& child : w.e.children) w.say("ContentRemaining", fmt::format("{} still exists", name_of(child)));
  }
  const corev1::pod pod = o;
  const auto node = pod.spec().node_name();
  if (is(o, "Pod") && !node.empty()) {
    if (w.e.node.empty())
      w.say("NodeGone", fmt::format("the node {} does not exist, so no kubelet can stop its containers", node));
    else if (!has(w.e.node, "Ready", "True"))
      w.say("NodeNotReady", fmt::format("the node {} has not confirmed that the containers have stopped", node));
    else if (w.out.size() == before)
      w.say("Terminating", fmt::format("the kubelet of {} is stopping its containers; the grace period is {} s from {}",
                                       node, pod.metadata().deletion_grace_period_seconds().value_or(0), since));
  }
  w.say_warning();
  if (w.out.size() == before) w.say("Terminating", fmt::format("it has been terminating since {}", since));
}

/// "3 (Error): disk full": exit code, reason, and what the container or its runtime left to say, in one line.
std::string ending(corev1::container_state_terminated terminated) {
  constexpr std::size_t shown_max = 300;
  std::string text(terminated.message().substr(0, shown_max));
  std::replace(text.begin(), text.end(), '\n', ' ');
  text.erase(text.find_last_not_of(' ') + 1);
  auto reason = terminated.reason();
  return fmt::format("{}{}{}{}", terminated.exit_code(),
                     reason.empty() ? "" : fmt::format(" ({})", reason), text.empty() ? "" : ": ", text);
}

bool container(witness& w, corev1::container_status status) {
  if (const auto waiting = status.state().waiting(); !waiting.reason().empty()) {
    const auto last = status.last_state().terminated();
    const auto before = last ? "; it exited with " + ending(last) : std::string();
    w.say(waiting.reason(),
          fmt::format("container {}: {}{}", status.name(), or_default(waiting.message(), "waiting to start"), before));
    return true;
  }
  const auto terminated = status.state().terminated();
  if (terminated.exit_code() == 0) return false;
  w.say(or_default(terminated.reason(), "Error"),
        fmt::format("container {} exited with {}", status.name(), ending(terminated)));
  return true;
}

void pod(witness& w) {
  const corev1::pod o = w.e.object;
  const auto node = o.spec().node_name();
  if (node.empty()) {
    bool looked_at = w.say_condition("PodScheduled", "False"), waits = false;
    for (auto& entry : dra::claims_of(o)) {
      if (!entry.claim.empty()) continue;
      w.say("ClaimNotCreated", fmt::format("its ResourceClaim {} has not been created from the template {}", entry.name,
                                           entry.from_template));
      waits = true;
    }
    if (waits) w.say_warning();
    else if (!looked_at)
      w.say("NotScheduled", fmt::format("its scheduler, {}, has not processed it yet",
                                        or_default(o.spec().scheduler_name(), "default-scheduler")));
    return;
  }
  if (w.e.node.empty()) w.say("NodeGone", fmt::format("the node {} does not exist", node));
  else if (!has(w.e.node, "Ready", "True")) w.say("NodeNotReady", fmt::format("the node {} is not ready", node));
  bool told = false;
  const auto status = o.status();
  for (const auto list : {status.init_container_statuses(), status.container_statuses()})
    for (const auto c : list)
      told = (c.state().waiting().reason() != "PodInitializing" && container(w, c)) || told;
  if (status.phase() == "Failed" && !told) w.say(or_default(status.reason(), "Failed"), std::string(status.message()));
  if (!told && !w.say_condition("Initialized", "False")) w.say_condition("ContainersReady", "False");
  if (api::is_condition_true(status.conditions(), "ContainersReady")) w.say_condition("Ready", "False");
  w.say_warning();
}

void named_target_port(witness& w, std::string_view name, std::string_view protocol) {
  if (name.empty() || w.e.children.empty()) return;
  for (const corev1::pod selected : w.e.children)
    for (const auto c : api::init_and_regular_containers(selected.spec()))
      for (const auto port : c.ports())
        if (port.name() == name && services::port_protocol(port) == protocol) return;
  w.say("NoTargetPort", fmt::format("none of the pods that it selects has a {} port named {}", protocol, name));
}

void service(witness& w) {
  const corev1::service o = w.e.object;
  const auto spec = o.spec();
  if (spec.type() == "ExternalName") return;
  if (spec.selector().empty()) {
    if (std::ranges::all_of(w.e.children, [](discoveryv1::endpoint_slice slice) { return slice.endpoints().empty(); }))
      w.say("NoEndpoints", "it has no selector, and no endpoints have been created for it");
  } else if (w.e.children.empty()) {
    w.say("NoEndpoints", fmt::format("no pod in its namespace has the labels {}", selector_text(o)));
  } else if (!spec.publish_not_ready_addresses() && std::ranges::none_of(w.e.children, api::is_pod_ready)) {
    w.say("NoEndpoints", fmt::format("none of the {} pods that it selects is ready", w.e.children.size()));
  }
  if (!spec.selector().empty())
    for (const auto port : spec.ports())
      named_target_port(w, port.target_port().string(), services::port_protocol(port));
  if (spec.type() == "LoadBalancer" && o.status().load_balancer().ingress().empty())
    w.say("NoAddress", "no load balancer has assigned it an address; 'troupe component list' shows whether the "
                       "built-in one is disabled");
  w.say_warning();
}

void ingress_reasons(witness& w) {
  const networkingv1::ingress o = w.e.object;
  const auto name = o.spec().ingress_class_name().value_or(o.annotations()["kubernetes.io/ingress.class"]);
  if (o.status().load_balancer().ingress().empty())
    w.say("NoAddress", fmt::format("no controller for {} has given it an address; 'kubectl get ingressclass' lists the "
                                   "classes", name.empty() ? "the default class" : fmt::format("the class {}", name)));
  w.say_warning();
}

void job(witness& w) {
  const batchv1::job o = w.e.object;
  if (o.spec().suspend().value_or(false)) return w.say("Suspended", "it is suspended");
  if (w.say_condition("Failed", "True") || w.say_condition("FailureTarget", "True")) return;
  if (w.e.controlled != false) {
    if (!o.status().start_time())
      w.say("NotStarted", "its controller has not processed it yet");
    else
      w.say("Running", fmt::format("{} of {} pods have succeeded, {} are running", o.status().succeeded(),
                                   o.spec().completions().value_or(1), o.status().active()));
  }
  w.say_warning();
}

/// Uses string paths, because custom resources follow the same conventions.
void workload(witness& w) {
  auto& o = w.e.object;
  if (w.e.controlled == false && !w.e.outage)
    w.say("NoController", fmt::format("no controller for the kind {} is running in this cluster",
                                      api::string_at(o, {"kind"})));
  if (is(o, "Job")) return job(w);
  if (api::bool_at(o, {"spec", "paused"})) w.say("Paused", "its rollout is paused");
  if (w.e.controlled != false && !is(o, "CronJob") &&
      api::object_view(o).generation() > api::int_at(o, {"status", "observedGeneration"}))
    w.say("NotObserved", "its controller has not observed its latest spec yet");
  w.say_condition("ReplicaFailure", "True");
  w.say_condition("Failed", "True");
  w.say_condition("Progressing", "False");
  w.say_condition("Available", "False");
  if (const auto status = appsv1::daemon_set(o).status(); is(o, "DaemonSet") && w.e.controlled != false)
    w.say("NotReady", fmt::format("{} of {} pods are ready", status.number_ready(), status.desired_number_scheduled()));
  auto wanted = api::int_at(o, {"spec", "replicas"}, 1);
  auto* ready = api::find(o, {"status", "readyReplicas"});
  if (api::find(o, {"spec", "replicas"}) && api::int_at(o, {"status", "readyReplicas"}) < wanted)
    w.say("NotReady", fmt::format("{} of {} pods are ready", ready ? json::serialize(*ready) : "0", wanted));
  w.say_warning();
}

void claim(witness& w) {
  const corev1::persistent_volume_claim o = w.e.object;
  auto phase = or_default(o.status().phase(), "Pending");
  if (phase == "Bound") return;
  auto volume = o.spec().volume_name();
  auto type = o.spec().storage_class_name().value_or("");
  if (!volume.empty()) w.say(phase, fmt::format("it waits for the volume {}", volume));
  else if (type.empty())
    w.say(phase, "it has no storage class, so it waits for a manually created PersistentVolume");
  else w.say(phase, fmt::format("no volume of the storage class {} is bound to it", type));
  for (const corev1::event event : w.e.events)
    if (event.reason() == "WaitForFirstConsumer" || event.reason() == "ExternalProvisioning")
      w.say(event.reason(), std::string(event.message()));
  w.say_warning();
}

void resource_claim(witness& w) {
  for (const auto request : resourcev1::resource_claim(w.e.object).spec().devices().requests()) {
    const auto alternatives = request.first_available();
    auto type = alternatives.empty() ? request.exactly().device_class_name() : alternatives[0].device_class_name();
    w.say("NotAllocated",
          fmt::format("its request {} is allocated devices of class {} when a pod that uses it is scheduled",
                      request.name(), type));
  }
}

/// Data that nobody reaches now, though the claim is bound.
void data_out_of_reach(witness& w) {
  auto home = w.e.children.empty() ? std::string_view() : home_of(w.e.children.front());
  if (home.empty()) return;
  if (w.e.node.empty())
    w.say("NodeGone", fmt::format("its data is on the node {}, which does not exist any more", home));
  else if (!has(w.e.node, "Ready", "True"))
    w.say("NodeNotReady", fmt::format("its data is on the node {}, which is not ready", home));
}

void node(witness& w) {
  if (!w.say_condition("Ready", "False") && !w.say_condition("Ready", "Unknown") && !condition(w.e.object, "Ready"))
    w.say("NotReady", "its kubelet has never reported");
  bool troubled = false;
  for (auto* type : node_troubles) troubled = w.say_condition(type, "True") || troubled;
  if (troubled) w.say_warning();
  if (corev1::node(w.e.object).spec().unschedulable()) w.say("Unschedulable", "it is cordoned");
}

/// What it asks for and does not get: it blocks nothing, but the object is not as its owner thinks.
void not_supported(witness w) {
  auto kind = api::string_at(w.e.object, {"kind"});
  for (auto& f : coverage::missing_for(kind, w.e.object))
    w.say("NotSupported", f.text());
}

void add(const evidence& e, std::vector<reason>& out) {
  witness w{e, out};
  auto& o = e.object;
  if (is(o, "PersistentVolumeClaim")) data_out_of_reach(w);
  if (api::object_view(o).deleting()) deletion(w);
  else if (is(o, "Service")) service(w);
  else if (is(o, "Ingress")) ingress_reasons(w);
  else if (api::array_at(o, {"webhooks"})) w.say_warning();
  else if (settled(o) && !(is(o, "CronJob") && (e.controlled == false || e.outage))) return;
  else if (is(o, "Pod")) pod(w);
  else if (is(o, "PersistentVolumeClaim")) claim(w);
  else if (is(o, "ResourceClaim")) resource_claim(w);
  else if (is(o, "Node")) node(w);
  else workload(w);
  if (e.outage) w.say(e.outage->code, e.outage->text);
  for (auto& each : e.tainted) {
    for (auto& taint : taints_against(o, each.object))
      witness{each, out}.say("Tainted", fmt::format("it accepts only pods that tolerate {}", taint));
    add(each, out);
  }
  for (auto& each : e.below) add(each, out);
  if (!e.webhook) return;
  const auto cause = webhook_reason(o, *e.webhook);
  if (std::find(out.begin(), out.end(), cause) == out.end()) out.push_back(cause);
}

} // namespace

std::string controller_of(std::string_view kind) {
  if (kind == "ReplicationController") return "controller/replication";
  for (std::string_view known : {"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob"})
    if (kind == known) return "controller/" + text::lower(kind);
  return {};
}

std::string_view home_of(corev1::persistent_volume volume) noexcept {
  const auto terms = volume.spec().node_affinity().required().node_selector_terms();
  if (terms.size() != 1) return {};
  for (const auto rule : terms[0].match_expressions())
    if (rule.key() == "kubernetes.io/hostname" && rule.operator_() == "In" && rule.values().size() == 1)
      return rule.values()[0];
  return {};
}

api::list_view<metav1::condition> conditions_of(const json::object& object) noexcept {
  return api::find(object, {"status", "conditions"});
}

std::string selector_text(corev1::service service) {
  std::string out;
  for (const auto& [key, value] : service.spec().selector())
    out += fmt::format("{}{}={}", out.empty() ? "" : ",", key, value);
  return out;
}

std::string name_of(const json::object& object) {
  return fmt::format("{}/{}", text::lower(api::string_at(object, {"kind"})), api::object_view(object).name());
}

bool settled(const json::object& o) {
  if (api::object_view(o).deleting()) return false;
  if (is(o, "Pod")) return corev1::pod(o).status().phase() == "Succeeded" || api::is_pod_ready(o);
  if (is(o, "PersistentVolumeClaim") || is(o, "PersistentVolume")) {
    auto phase = corev1::persistent_volume(o).status().phase();
    return phase == "Bound" || phase == "Available";
  }
  if (is(o, "ResourceClaim")) return bool(resourcev1::resource_claim(o).status().allocation());
  if (is(o, "Node"))
    return has(o, "Ready", "True") && !corev1::node(o).spec().unschedulable() &&
           std::ranges::none_of(node_troubles, [&](auto* type) { return has(o, type, "True"); });
  if (is(o, "Job")) return has(o, "Complete", "True");
  if (const appsv1::daemon_set set = o; is(o, "DaemonSet"))
    return set.generation() <= set.status().observed_generation() &&
           set.status().number_ready() >= set.status().desired_number_scheduled();
  auto* wanted = api::find(o, {"spec", "replicas"});
  if (!wanted) return !has(o, "Available", "False");
  auto replicas = api::int_at(o, {"spec", "replicas"});
  bool seen = api::object_view(o).generation() <= api::int_at(o, {"status", "observedGeneration"});
  bool newest = !is(o, "Deployment") || appsv1::deployment(o).status().updated_replicas() >= replicas;
  return seen && newest && api::int_at(o, {"status", "readyReplicas"}) >= replicas &&
         !has(o, "ReplicaFailure", "True");
}

std::vector<reason> why(const evidence& e) {
  std::vector<reason> out;
  if (!api::object_view(e.object).deleting()) not_supported({e, out});
  add(e, out);
  return out;
}

} // namespace troupe::policies::inspection
