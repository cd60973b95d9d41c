#include "policies/diagnostics/why/stall_rules.hpp"
#include "policies/diagnostics/inspector/target.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/statements.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/framework/health/problems/actor_paused.hpp"
#include "policies/framework/health/problems/actor_slow.hpp"
#include "policies/framework/health/problems/disk_unresponsive.hpp"
#include "policies/framework/health/problems/handler_stuck.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

enum class needed_when : std::uint8_t {
  always,      ///< The object's status does not show that the actor is behind.
  unsettled,   ///< The object is not in its desired state.
  unscheduled, ///< The pod waits for the default scheduler.
  on_node,     ///< The object is unsettled, and belongs to the actor's node.
  mounting,    ///< The pod cannot mount a volume, which can also have other causes.
  symptomatic, ///< The object has one of the symptoms.
};

struct actor_duty {
  std::string_view actors, kinds; ///< Separated by spaces. No kinds means all kinds.
  needed_when when;
  std::array<std::string_view, 4> symptoms = {}; ///< Reasons that would otherwise count as causes
};

/// Controllers are listed without "controller/".
constexpr actor_duty actor_duties[] = {
    {"scheduler term_gate", "Pod", needed_when::unscheduled},
    {"deployment term_gate", "Deployment", needed_when::unsettled},
    {"replicaset term_gate", "Deployment ReplicaSet", needed_when::unsettled},
    {"replication term_gate", "ReplicationController", needed_when::unsettled},
    {"statefulset term_gate", "StatefulSet", needed_when::unsettled},
    {"daemonset term_gate", "DaemonSet", needed_when::unsettled},
    {"job term_gate", "Job", needed_when::unsettled},
    {"cronjob", "CronJob", needed_when::always},
    {"horizontal-pod-autoscaler", "HorizontalPodAutoscaler", needed_when::always},
    {"metrics", "HorizontalPodAutoscaler", needed_when::unsettled, {codes::failed_get_resource_metric}},
    {"disruption", "PodDisruptionBudget", needed_when::always},
    {"resourcequota", "ResourceQuota", needed_when::always},
    {"helm", "HelmChart", needed_when::always},
    {"clusterrole-aggregation", "ClusterRole", needed_when::always},
    {"certificatesigningrequest certificatesigningrequest-approving", "CertificateSigningRequest", needed_when::always},
    {"crd-naming", "CustomResourceDefinition", needed_when::always},
    {"storage-version-migrator", "StorageVersionMigration", needed_when::always},
    {"service-cidr", "ServiceCIDR", needed_when::unsettled},
    {"apiservice-registration aggregator", "APIService", needed_when::unsettled},
    {"node node-ipam cloud", "Node", needed_when::unsettled},
    {"service-account", "", needed_when::symptomatic, {causes::service_account.id}},
    {"root-ca-certificate-publisher attachdetach-controller", "Pod", needed_when::mounting},
    {"resource-claim ephemeral-volume", "Pod", needed_when::symptomatic, {codes::claim_not_created}},
    {"persistentvolume", "PersistentVolumeClaim PersistentVolume", needed_when::unsettled, {causes::unbound_claim.id}},
    {"namespace", "Namespace", needed_when::unsettled},
    {"pod-garbage-collector", "Pod", needed_when::symptomatic, {codes::node_gone}},
    {"kubelet", "Pod Node", needed_when::on_node, {codes::node_not_ready, codes::node_status_unknown}},
    {"runtime hollow_runtime images hollow_images image_puller prober disk volumes drivers volume_plugins mounter "
     "sources devices resource_claims",
     "Pod", needed_when::on_node},
    {"endpoint-slice proxy proxy_kernel dns", "Service", needed_when::always},
    {"endpoint endpoint-slice-mirroring", "Service Endpoints", needed_when::unsettled},
    {"dns", "Pod", needed_when::symptomatic, {codes::lookup_failed}},
    {"cloud cloud_provider", "Service", needed_when::symptomatic, {codes::no_address}},
    {"network_policy network_policy_kernel", "NetworkPolicy", needed_when::always},
    {"ingress ingress_driver", "Ingress Gateway HTTPRoute", needed_when::always},
    {"ingress-status", "Ingress", needed_when::symptomatic, {codes::no_address}},
    {"gateway", "GatewayClass Gateway HTTPRoute", needed_when::unsettled, {codes::not_attached, codes::no_address}},
};

/// The controllers that remove finalizers.
constexpr std::pair<std::string_view, std::string_view> finalizer_actors[] = {
    {"garbage-collector", "foregroundDeletion"},
    {"garbage-collector", "orphan"},
    {"job", "batch.kubernetes.io/job-tracking"},
    {"crd-finalizer", "customresourcecleanup.apiextensions.k8s.io"},
    {"pvc-protection", "kubernetes.io/pvc-protection"},
    {"pv-protection", "kubernetes.io/pv-protection"},
    {"resource-claim", "resource.kubernetes.io/delete-protection"},
    {"cloud", "service.kubernetes.io/load-balancer-cleanup"},
};

bool lists_word(std::string_view words, std::string_view word) {
  return std::ranges::count(text::split(words, ' '), word) > 0;
}

bool is_symptom_of(const actor_duty& duty, const reason& found) {
  return std::ranges::any_of(duty.symptoms, [&](std::string_view each) {
    return !each.empty() && (each == found.code || each == found.detail);
  });
}

/// Searches the evidence for the objects that need one actor.
class stall_search {
public:
  stall_search(const health::listed_problem& found, const std::vector<reason>& reasons)
      : found_(found), reasons_(reasons), cause_(root_cause(reasons)), actor_(found.subject), node_(found.node) {
    std::string_view rest = found.subject;
    const auto family = text::take_until(rest, '/');
    if (family == "controller") actor_ = rest;
    if (family == "informer" || family == "watch_cache") cached_type_ = rest;
    // One process can run the kubelets of many simulated nodes.
    if (family == "kubelet" && !rest.empty()) node_ = rest;
    if (family == "kubelet") actor_ = family;
  }

  void visit(const evidence& e) {
    if (needs_actor(e.object)) waiting = &e.object;
    for (const auto& each : e.below)
      visit(each);
    for (const auto& each : e.tainted)
      visit(each);
  }

  const api::json::object* waiting = nullptr; ///< The last object that needs the actor
  bool explains_cause = false;

private:
  template <class Predicate> bool has_reason(const api::json::object& object, Predicate matches) const {
    const auto name = name_of(object);
    return std::ranges::any_of(reasons_, [&](const reason& each) { return each.object == name && matches(each); });
  }

  [[nodiscard]] bool is_unsettled(const api::json::object& object) const {
    return !settled(object) || has_reason(object, [](const reason& each) { return !is_notice(each); });
  }

  /// Returns an empty string unless the object is a Node or a bound pod.
  static std::string_view host_of(const api::json::object& object) {
    if (known_kind(object) == "Node") return api::object_view(object).name();
    return known_kind(object) == "Pod" ? corev1::pod(object).spec().node_name() : std::string_view();
  }

  [[nodiscard]] bool applies(const actor_duty& duty, const api::json::object& object) const {
    const auto host = host_of(object);
    switch (duty.when) {
    case needed_when::always:
      return true;
    case needed_when::unsettled:
      return is_unsettled(object);
    case needed_when::on_node:
      return host == node_ && is_unsettled(object);
    case needed_when::mounting:
      return has_reason(object, [](const reason& each) { return each.code == codes::failed_mount; });
    case needed_when::symptomatic:
      return has_reason(object, [&](const reason& each) { return is_symptom_of(duty, each); });
    case needed_when::unscheduled:
      const auto wanted = corev1::pod(object).spec().scheduler_name();
      return host.empty() && (wanted.empty() || wanted == "default-scheduler");
    }
    return false;
  }

  [[nodiscard]] bool awaits_finalizer(const api::json::object& object) const {
    return api::object_view(object).deleting() && std::ranges::any_of(finalizer_actors, [&](const auto& each) {
             return each.first == actor_ && api::has_finalizer(api::object_or_empty(object, {"metadata"}), each.second);
           });
  }

  bool needs_actor(const api::json::object& object) {
    const auto name = noted_name(object);
    const auto host = host_of(object);
    if (std::ranges::count(found_.subject, '/') == 2) return found_.subject == name;
    bool is_needed = known_kind(object) == "Node" && host == node_;
    if (!cached_type_.empty() && name.substr(0, name.find('/')) == cached_type_ && is_unsettled(object))
      is_needed = host.empty() || host == node_ || found_.subject.starts_with("watch_cache/");
    if (awaits_finalizer(object)) {
      is_needed = true;
      if (cause_ && cause_->code == codes::finalizer && cause_->object == name_of(object)) explains_cause = true;
    }
    for (const auto& duty : actor_duties) {
      if (!lists_word(duty.actors, actor_)) continue;
      if (!duty.kinds.empty() && !lists_word(duty.kinds, api::string_at(object, {"kind"}))) continue;
      if (!applies(duty, object)) continue;
      is_needed = true;
      if (cause_ && is_symptom_of(duty, *cause_) && is_near_cause(duty, object)) explains_cause = true;
    }
    return is_needed;
  }

  /// A paused kubelet does not explain why another node is down.
  [[nodiscard]] bool is_near_cause(const actor_duty& duty, const api::json::object& object) const {
    return duty.when != needed_when::on_node || cause_->object == name_of(object);
  }

  const health::listed_problem& found_;
  const std::vector<reason>& reasons_;
  const reason* cause_;
  std::string_view actor_, node_, cached_type_;
};

bool follows_from_hung_disk(const health::listed_problem& found, const health_report& report) {
  return found.reason != health::actor_paused.reason && std::ranges::any_of(report.problems, [&](const auto& each) {
           return each.ongoing && each.node == found.node && each.reason == health::disk_unresponsive.reason;
         });
}

} // namespace

bool is_stall(const health::listed_problem& found) {
  return found.reason == health::actor_paused.reason || found.reason == health::handler_stuck.reason ||
         found.reason == health::actor_slow.reason;
}

observation health_observation(const health::listed_problem& found, const health_report& report) {
  // `attribute_problems` moves a problem to the node that it is about, and names the reporter in the cause.
  const auto at = found.cause.rfind(reported_by);
  const auto reporter = at == std::string::npos
                            ? std::string_view(found.node)
                            : text::trim(std::string_view(found.cause).substr(at + reported_by.size()), ")");
  return {fmt::format("{}{}", health_report_source, reporter.empty() ? "the cluster" : reporter),
          report.read_at - found.age};
}

bool states_stall(const reason& known, const health::listed_problem& found) {
  return is_stall(found) && known.code == found.reason && known.text.starts_with(found.cause);
}

void add_stall_reasons(std::vector<reason>& reasons, const evidence& e, const health_report& report) {
  for (const auto& each : report.problems) {
    if (!each.ongoing || !is_stall(each) || follows_from_hung_disk(each, report)) continue;
    if (std::ranges::any_of(reasons, [&](const reason& known) { return states_stall(known, each); })) continue;
    stall_search search(each, reasons);
    search.visit(e);
    if (!search.waiting) continue;
    reason found{"actor/" + each.subject, each.reason, each.cause, health_observation(each, report), {}, {}, each.fix};
    if (each.subject == noted_name(*search.waiting)) {
      found.object = name_of(*search.waiting);
      found.ns = api::object_view(*search.waiting).ns();
    } else if (known_kind(*search.waiting) != "Node") {
      found.text += fmt::format("; changes to {} wait for it", name_of(*search.waiting));
    }
    if (search.explains_cause) found.detail = details::blocking;
    reasons.insert(search.explains_cause ? reasons.begin() : reasons.end(), std::move(found));
  }
}

} // namespace troupe::policies::inspection
