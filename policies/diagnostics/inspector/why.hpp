#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/meta_v1.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// An admission webhook that could not be called.
struct webhook_evidence {
  std::string name, configuration; ///< "validatingwebhookconfiguration/x"
  api::json::object service;       ///< empty: it has a URL, or the Service is gone
};

/// One thing that an object waits for.
struct reason {
  std::string object; ///< "pod/web-1": who says it
  std::string code;   ///< a component's own word: "Unschedulable", "ImagePullBackOff", "Finalizer"
  std::string text;   ///< a sentence, the component's own where there is one
  bool operator==(const reason&) const = default;
};

/// An object with what is needed to tell what holds it up.
struct evidence {
  api::json::object object;
  std::vector<api::json::object> events;   ///< about it
  std::vector<api::json::object> children; ///< whose owner it is, what a Service selects, what is left in a Namespace
  std::vector<evidence> below;             ///< the same for the children that count
  /// Of a pod that is bound, and of a claim whose volume is on one node; empty if it is not or the node is gone.
  api::json::object node = {};
  std::optional<bool> controlled = {};     ///< whether a controller for its kind runs; nothing if that is not known
  std::optional<webhook_evidence> webhook = {}; ///< that stands in the way of its pods
  std::vector<evidence> tainted = {};           ///< of a pod that waits: some nodes whose taints keep it away
  std::optional<reason> outage = {};            ///< Set if no node runs the component that it waits for
};

/// What blocks the object, the nearest cause last: first what it asks for and nobody does
/// (`policies/apiserver/coverage`), then what itself says, then what those below it say. Empty if nothing does.
/// Components' own words: conditions, states of containers, finalizers, warnings among the events.
[[nodiscard]] std::vector<reason> why(const evidence& e);

/// What the supervisor of the controller for a workload of that kind calls it: "controller/replicaset". Empty for kinds
/// that nobody has to work on.
[[nodiscard]] std::string controller_of(std::string_view kind);

/// The only node that reaches a PersistentVolume; empty if there are several or all do.
[[nodiscard]] std::string_view home_of(corev1::persistent_volume volume) noexcept;

/// Returns the conditions of any kind, including custom resources.
[[nodiscard]] api::list_view<metav1::condition> conditions_of(const api::json::object& object) noexcept;
/// Formats the selector as "a=b,c=d".
[[nodiscard]] std::string selector_text(corev1::service service);

/// "pod/web-1", "deployment/web"
[[nodiscard]] std::string name_of(const api::json::object& object);
/// True for an object that is as it is wished: nobody needs to ask what blocks it.
[[nodiscard]] bool settled(const api::json::object& object);

/// Whether a pod waits for a node and its scheduler blames taints. It does not tell which: not everybody may know.
[[nodiscard]] bool waits_for_taints(corev1::pod pod);

/// The node's taints that keep the pod away, as `kubectl taint` writes them: "key=value:NoSchedule".
[[nodiscard]] std::vector<std::string> taints_against(corev1::pod pod, corev1::node node);

/// The webhook that could not be called, by the conditions and events of a workload; empty if there is none.
[[nodiscard]] std::string failed_webhook(const api::json::object& object, const std::vector<api::json::object>& events);

/// Whether the pods of a workload are those behind the Service.
[[nodiscard]] bool runs_pods_of(const api::json::object& workload, const api::json::object& service);

/// Which configuration stands in the way of the object's pods, and whether they are the webhook's own.
[[nodiscard]] reason webhook_reason(const api::json::object& object, const webhook_evidence& webhook);

} // namespace troupe::policies::inspection
