#include "policies/diagnostics/inspector/why.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/apiserver/interface/missing.hpp"
#include "policies/diagnostics/inspector/taint_trouble.hpp"
#include "policies/diagnostics/inspector/webhook_trouble.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

const json::object* condition(const json::object& o, std::string_view type) {
  if (auto* all = api::array_at(o, {"status", "conditions"}))
    for (auto& c : *all)
      if (api::string_at(c, {"type"}) == type) return c.if_object();
  return nullptr;
}
bool has(const json::object& o, std::string_view type, std::string_view status) {
  auto* c = condition(o, type);
  return c && api::string_at(*c, {"status"}) == status;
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
    if (!has(e.object, type, status)) return false;
    auto& c = *condition(e.object, type);
    auto code = api::string_at(c, {"reason"}), text = api::string_at(c, {"message"});
    say(code.empty() ? type : code,
        text.empty() ? fmt::format("the condition {} is {}", type, status) : std::string(text));
    return true;
  }
  /// The newest warning; where that only tells of the next try, the failure before it.
  void say_warning() {
    auto any = [](const json::object&) { return true; };
    auto* newest = newest_warning(any);
    if (newest && says_again(*newest))
      if (auto* cause = newest_warning([](auto& event) {
            return api::string_at(event, {"reason"}) == "Failed" && !says_again(event);
          }))
        newest = cause;
    if (newest) say(api::string_at(*newest, {"reason"}), std::string(api::string_at(*newest, {"message"})));
  }
  /// Kubelets write these beside the event that has the reason.
  static bool says_again(const json::object& event) {
    auto text = api::string_at(event, {"message"});
    return api::string_at(event, {"reason"}) == "BackOff" || text == "Error: ErrImagePull" ||
           text == "Error: ImagePullBackOff";
  }
  template <class Which> const json::object* newest_warning(Which which) const {
    const json::object* newest = nullptr;
    std::string_view at;
    for (auto& event : e.events) {
      if (api::string_at(event, {"type"}) != "Warning" || !which(event)) continue;
      auto time = std::max({api::string_at(event, {"lastTimestamp"}), api::string_at(event, {"eventTime"}),
                            api::string_at(event, {"series", "lastObservedTime"})});
      if (!newest || time >= at) {
        newest = &event;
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
  auto node = api::string_at(o, {"spec", "nodeName"});
  if (is(o, "Pod") && !node.empty()) {
    if (w.e.node.empty())
      w.say("NodeGone", fmt::format("the node {} does not exist, so no kubelet can stop its containers", node));
    else if (!has(w.e.node, "Ready", "True"))
      w.say("NodeNotReady", fmt::format("the node {} has not confirmed that the containers have stopped", node));
    else if (w.out.size() == before)
      w.say("Terminating", fmt::format("the kubelet of {} is stopping its containers; the grace period is {} s from {}",
                                       node, api::int_at(o, {"metadata", "deletionGracePeriodSeconds"}), since));
  }
  w.say_warning();
  if (w.out.size() == before) w.say("Terminating", fmt::format("it has been terminating since {}", since));
}

/// "3 (Error): disk full": exit code, reason, and what the container or its runtime left to say, in one line.
std::string ending(const json::object& terminated) {
  constexpr std::size_t shown_max = 300;
  std::string text(api::string_at(terminated, {"message"}).substr(0, shown_max));
  std::replace(text.begin(), text.end(), '\n', ' ');
  text.erase(text.find_last_not_of(' ') + 1);
  auto reason = api::string_at(terminated, {"reason"});
  return fmt::format("{}{}{}{}", api::int_at(terminated, {"exitCode"}),
                     reason.empty() ? "" : fmt::format(" ({})", reason), text.empty() ? "" : ": ", text);
}

bool container(witness& w, const json::value& c) {
  auto name = api::string_at(c, {"name"});
  if (auto code = api::string_at(c, {"state", "waiting", "reason"}); !code.empty()) {
    auto text = api::string_at(c, {"state", "waiting", "message"});
    auto last = api::object_at(c, {"lastState", "terminated"});
    auto before = last ? "; it exited with " + ending(*last) : std::string();
    w.say(code, fmt::format("container {}: {}{}", name, text.empty() ? "waiting to start" : text, before));
    return true;
  }
  auto* ended = api::object_at(c, {"state", "terminated"});
  if (ended && api::int_at(*ended, {"exitCode"}) != 0) {
    w.say(api::string_at(*ended, {"reason"}, "Error"),
          fmt::format("container {} exited with {}", name, ending(*ended)));
    return true;
  }
  return false;
}

void pod(witness& w) {
  auto& o = w.e.object;
  if (api::string_at(o, {"spec", "nodeName"}).empty()) {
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
                                        api::string_at(o, {"spec", "schedulerName"}, "default-scheduler")));
    return;
  }
  auto node = api::string_at(o, {"spec", "nodeName"});
  if (w.e.node.empty()) w.say("NodeGone", fmt::format("the node {} does not exist", node));
  else if (!has(w.e.node, "Ready", "True")) w.say("NodeNotReady", fmt::format("the node {} is not ready", node));
  bool told = false;
  for (auto* list : {"initContainerStatuses", "containerStatuses"})
    if (auto* all = api::array_at(o, {"status", list}))
      for (auto& c : *all) {
        bool idle = api::string_at(c, {"state", "waiting", "reason"}) == "PodInitializing";
        told = (!idle && container(w, c)) || told;
      }
  if (api::string_at(o, {"status", "phase"}) == "Failed" && !told)
    w.say(api::string_at(o, {"status", "reason"}, "Failed"), std::string(api::string_at(o, {"status", "message"})));
  if (!told && !w.say_condition("Initialized", "False")) w.say_condition("ContainersReady", "False");
  if (has(o, "ContainersReady", "True")) w.say_condition("Ready", "False");
  w.say_warning();
}

void named_target_port(witness& w, std::string_view name, std::string_view protocol) {
  if (name.empty() || w.e.children.empty()) return;
  for (auto& selected : w.e.children)
    for (auto* list : {"containers", "initContainers"})
      for (auto& c : dra::list_at(selected, {"spec", list}))
        for (auto& port : dra::list_at(c, {"ports"}))
          if (api::string_at(port, {"name"}) == name && api::string_at(port, {"protocol"}, "TCP") == protocol) return;
  w.say("NoTargetPort", fmt::format("none of the pods that it selects has a {} port named {}", protocol, name));
}

void service(witness& w) {
  auto& o = w.e.object;
  auto type = api::string_at(o, {"spec", "type"}, "ClusterIP");
  if (type == "ExternalName") return;
  auto* selector = api::object_at(o, {"spec", "selector"});
  if (!selector || selector->empty()) {
    auto written = std::any_of(w.e.children.begin(), w.e.children.end(), [](auto& slice) {
      auto* all = api::array_at(slice, {"endpoints"});
      return all && !all->empty();
    });
    if (!written) w.say("NoEndpoints", "it has no selector, and no endpoints have been created for it");
  } else if (w.e.children.empty()) {
    std::string labels;
    for (auto& l : *selector)
      labels += fmt::format("{}{}={}", labels.empty() ? "" : ",", std::string_view(l.key()),
                            api::string_at(*selector, {l.key()}));
    w.say("NoEndpoints", fmt::format("no pod in its namespace has the labels {}", labels));
  } else if (!api::bool_at(o, {"spec", "publishNotReadyAddresses"}) &&
             std::none_of(w.e.children.begin(), w.e.children.end(), [](auto& p) { return has(p, "Ready", "True"); })) {
    w.say("NoEndpoints", fmt::format("none of the {} pods that it selects is ready", w.e.children.size()));
  }
  if (selector && !selector->empty())
    for (auto& port : dra::list_at(o, {"spec", "ports"}))
      named_target_port(w, api::string_at(port, {"targetPort"}), api::string_at(port, {"protocol"}, "TCP"));
  auto* addresses = api::array_at(o, {"status", "loadBalancer", "ingress"});
  if (type == "LoadBalancer" && (!addresses || addresses->empty()))
    w.say("NoAddress", "no load balancer has assigned it an address");
  w.say_warning();
}

void job(witness& w) {
  auto& o = w.e.object;
  if (api::bool_at(o, {"spec", "suspend"})) return w.say("Suspended", "it is suspended");
  if (w.say_condition("Failed", "True") || w.say_condition("FailureTarget", "True")) return;
  if (w.e.controlled != false) {
    auto wanted = api::int_at(o, {"spec", "completions"}, 1);
    if (!api::find(o, {"status", "startTime"}))
      w.say("NotStarted", "its controller has not processed it yet");
    else
      w.say("Running",
            fmt::format("{} of {} pods have succeeded, {} are running", api::int_at(o, {"status", "succeeded"}), wanted,
                        api::int_at(o, {"status", "active"})));
  }
  w.say_warning();
}

void workload(witness& w) {
  auto& o = w.e.object;
  if (w.e.controlled == false)
    w.say("NoController", fmt::format("no controller for the kind {} is running in this cluster",
                                      api::string_at(o, {"kind"})));
  if (is(o, "Job")) return job(w);
  if (api::bool_at(o, {"spec", "paused"})) w.say("Paused", "its rollout is paused");
  if (w.e.controlled != false && !is(o, "CronJob") &&
      api::int_at(o, {"metadata", "generation"}) > api::int_at(o, {"status", "observedGeneration"}))
    w.say("NotObserved", "its controller has not observed its latest spec yet");
  w.say_condition("ReplicaFailure", "True");
  w.say_condition("Failed", "True");
  w.say_condition("Progressing", "False");
  w.say_condition("Available", "False");
  if (is(o, "DaemonSet") && w.e.controlled != false)
    w.say("NotReady", fmt::format("{} of {} pods are ready", api::int_at(o, {"status", "numberReady"}),
                                  api::int_at(o, {"status", "desiredNumberScheduled"})));
  auto wanted = api::int_at(o, {"spec", "replicas"}, 1);
  auto* ready = api::find(o, {"status", "readyReplicas"});
  if (api::find(o, {"spec", "replicas"}) && api::int_at(o, {"status", "readyReplicas"}) < wanted)
    w.say("NotReady", fmt::format("{} of {} pods are ready", ready ? json::serialize(*ready) : "0", wanted));
  w.say_warning();
}

void claim(witness& w) {
  auto& o = w.e.object;
  auto phase = api::string_at(o, {"status", "phase"}, "Pending");
  if (phase == "Bound") return;
  auto volume = api::string_at(o, {"spec", "volumeName"});
  auto type = api::string_at(o, {"spec", "storageClassName"});
  if (!volume.empty()) w.say(phase, fmt::format("it waits for the volume {}", volume));
  else if (type.empty())
    w.say(phase, "it has no storage class, so it waits for a manually created PersistentVolume");
  else w.say(phase, fmt::format("no volume of the storage class {} is bound to it", type));
  for (auto& event : w.e.events) {
    auto code = api::string_at(event, {"reason"});
    if (code == "WaitForFirstConsumer" || code == "ExternalProvisioning")
      w.say(code, std::string(api::string_at(event, {"message"})));
  }
  w.say_warning();
}

void resource_claim(witness& w) {
  for (auto& request : dra::list_at(w.e.object, {"spec", "devices", "requests"})) {
    auto& others = dra::list_at(request, {"firstAvailable"});
    auto type = others.empty() ? api::string_at(request, {"exactly", "deviceClassName"})
                               : api::string_at(others.front(), {"deviceClassName"});
    w.say("NotAllocated",
          fmt::format("its request {} is allocated devices of class {} when a pod that uses it is scheduled",
                      api::string_at(request, {"name"}), type));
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
  if (api::bool_at(w.e.object, {"spec", "unschedulable"})) w.say("Unschedulable", "it is cordoned");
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
  if (api::find(o, {"metadata", "deletionTimestamp"})) deletion(w);
  else if (is(o, "Service")) service(w);
  else if (api::array_at(o, {"webhooks"})) w.say_warning();
  else if (settled(o) && !(is(o, "CronJob") && w.e.controlled == false)) return;
  else if (is(o, "Pod")) pod(w);
  else if (is(o, "PersistentVolumeClaim")) claim(w);
  else if (is(o, "ResourceClaim")) resource_claim(w);
  else if (is(o, "Node")) node(w);
  else workload(w);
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

std::string_view home_of(const json::object& volume) noexcept {
  auto* terms = api::array_at(volume, {"spec", "nodeAffinity", "required", "nodeSelectorTerms"});
  if (!terms || terms->size() != 1) return {};
  if (auto* rules = api::array_at(terms->front(), {"matchExpressions"}))
    for (auto& rule : *rules)
      if (api::string_at(rule, {"key"}) == "kubernetes.io/hostname" && api::string_at(rule, {"operator"}) == "In")
        if (auto* hosts = api::array_at(rule, {"values"}); hosts && hosts->size() == 1 && hosts->front().is_string())
          return hosts->front().get_string();
  return {};
}

std::string name_of(const json::object& object) {
  const auto kind = text::lower(api::string_at(object, {"kind"}));
  return kind + "/" + std::string(api::string_at(object, {"metadata", "name"}));
}

bool settled(const json::object& o) {
  if (api::find(o, {"metadata", "deletionTimestamp"})) return false;
  if (is(o, "Pod")) return api::string_at(o, {"status", "phase"}) == "Succeeded" || has(o, "Ready", "True");
  if (is(o, "PersistentVolumeClaim") || is(o, "PersistentVolume")) {
    auto phase = api::string_at(o, {"status", "phase"});
    return phase == "Bound" || phase == "Available";
  }
  if (is(o, "ResourceClaim")) return api::find(o, {"status", "allocation"}) != nullptr;
  if (is(o, "Node"))
    return has(o, "Ready", "True") && !api::bool_at(o, {"spec", "unschedulable"}) &&
           std::ranges::none_of(node_troubles, [&](auto* type) { return has(o, type, "True"); });
  if (is(o, "Job")) return has(o, "Complete", "True");
  if (is(o, "DaemonSet"))
    return api::int_at(o, {"metadata", "generation"}) <= api::int_at(o, {"status", "observedGeneration"}) &&
           api::int_at(o, {"status", "numberReady"}) >= api::int_at(o, {"status", "desiredNumberScheduled"});
  auto* wanted = api::find(o, {"spec", "replicas"});
  if (!wanted) return !api::find(o, {"status", "conditions"}) || !has(o, "Available", "False");
  auto replicas = api::int_at(o, {"spec", "replicas"});
  bool seen = api::int_at(o, {"metadata", "generation"}) <= api::int_at(o, {"status", "observedGeneration"});
  bool newest = !is(o, "Deployment") || api::int_at(o, {"status", "updatedReplicas"}) >= replicas;
  return seen && newest && api::int_at(o, {"status", "readyReplicas"}) >= replicas &&
         !has(o, "ReplicaFailure", "True");
}

std::vector<reason> why(const evidence& e) {
  std::vector<reason> out;
  if (!api::find(e.object, {"metadata", "deletionTimestamp"})) not_supported({e, out});
  add(e, out);
  return out;
}

} // namespace troupe::policies::inspection
