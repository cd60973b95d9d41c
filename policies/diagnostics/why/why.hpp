#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/meta_v1.hpp"
#include "policies/diagnostics/why/codes.hpp"
#include "policies/diagnostics/why/observation.hpp"
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace troupe::policies::inspection {

/// An admission webhook that could not be called.
struct webhook_evidence {
  std::string name, configuration; ///< "validatingwebhookconfiguration/x"
  api::json::object service;       ///< empty: it has a URL, or the Service is gone
};

/// Identifies the container log that shows more about a reason.
struct log_source {
  std::string container;
  bool previous = false;
  bool operator==(const log_source&) const = default;
};

/// What a rule has concluded, before it is attached to an object and an observation.
struct conclusion {
  std::string code, text;
};

/// One problem of an object, or a note about it.
struct reason {
  std::string object; ///< "pod/web-1"
  std::string code;   ///< The component's own where it has one: "Unschedulable", "ImagePullBackOff", "Finalizer"
  std::string text;
  observation seen;
  std::string ns = {};
  std::optional<log_source> log = {};
  std::string fix = {}; ///< Set for a health problem. `advice_for` has the fixes of the other reasons.
  std::string detail = {}; ///< Distinguishes the causes that share a code: "OutOfMemory", "HostPort"
  std::size_t context_bytes = 0; ///< The length of the end of `text` that only gives context, such as settings

  void add_context(std::string_view addition) {
    text += addition;
    context_bytes += addition.size();
  }
  /// Two observations of the same fact are one reason.
  bool operator==(const reason& other) const {
    return std::tie(object, code, text, ns, log, fix, detail) ==
           std::tie(other.object, other.code, other.text, other.ns, other.log, other.fix, other.detail);
  }
};

/// An object that another one names, such as the Service behind an Ingress.
struct reference {
  std::string role; ///< Completes "its ...": "backend"
  std::string group, kind, ns, name;
  bool followed = false; ///< Its problems are also problems of the object that names it.
  std::string detail = {};                 ///< Of the reason, if the object is missing
  std::vector<std::string> elsewhere = {}; ///< If it is missing: other namespaces that have an object of its name
  bool operator==(const reference&) const = default;
};

/// A Service that the configuration of a pod names.
struct dependency {
  std::string source; ///< "the environment variable DB_URL"
  std::string ns, name;
  std::int64_t port = 0;     ///< 0 if the address has none
  bool is_certain = true;    ///< False if the text may not be an address that the pod connects to.
  bool is_ambiguous = false; ///< NAME.NAMESPACE is a name outside the cluster unless that namespace exists.
  std::optional<api::json::object> client_labels = {}, server_labels = {}; ///< Of the two namespaces
};

/// An object, and everything that the rules need to examine it.
struct evidence {
  api::json::object object;
  std::vector<api::json::object> events;
  std::vector<api::json::object> children; ///< What it owns, what a Service selects, what is left in a Namespace
  std::vector<evidence> below;             ///< Of some of the children, and of the followed references
  /// The node of a bound pod or of a claim's volume, or a cordoned node with a pod of a budget. It may be empty.
  api::json::object node = {};
  std::optional<bool> controlled = {};          ///< Whether a controller for its kind runs, if that is known
  std::optional<webhook_evidence> webhook = {}; ///< That rejects its pods
  std::vector<evidence> tainted = {};           ///< Of a pending pod: some nodes whose taints exclude it
  std::optional<conclusion> outage = {};        ///< Set if no node runs the component that it waits for
  std::vector<reference> missing = {};
  std::vector<api::json::object> pods = {}, policies = {}; ///< Of its namespace, if a rule compares it with them
  std::optional<std::vector<std::string>> listeners = {};  ///< Of a running pod, if they are known
  std::vector<api::json::object> referenced = {}; ///< The objects of the references that are not followed
  std::vector<api::json::object> siblings = {};   ///< Of a budget or an empty Service: its kind in its namespace
  std::vector<dependency> dependencies = {};      ///< Of a pod. Their Services are in `below`.
  std::set<std::string> unreadable = {};          ///< What could not be read for it or below it, such as "nodes"
  std::set<std::string> unavailable = {};         ///< Likewise, what a node or its runtime does not provide
  api::json::object failures = {}; ///< Of a pod: the result of `explain_failures`
  api::json::object throttling = {}; ///< Of a pod: the throttled percentage of each measured container
};

/// Whether a client is known to use the object. Without one, a Service that has no pods may only be idle.
enum class demand : std::uint8_t { unknown, observed };

/// Returns the object's unsupported fields, then its own problems, then those of the objects below it.
[[nodiscard]] std::vector<reason> why(const evidence& e, api::time_point now = {}, demand use = demand::unknown);

/// Returns null if the object is not in `e.referenced`. An empty `ns` matches all namespaces.
[[nodiscard]] const api::json::object* find_referenced(const evidence& e, std::string_view kind, std::string_view name,
                                                       std::string_view ns = {});

/// Returns the kind, or an empty string for a third party's kind, which may have the same name as a built-in one.
[[nodiscard]] std::string_view known_kind(const api::json::object& object) noexcept;

/// Returns the label of the controller for a workload kind, such as "controller/replicaset", or an empty string.
[[nodiscard]] std::string controller_of(std::string_view kind);

/// The only node that reaches a PersistentVolume; empty if there are several or all do.
[[nodiscard]] std::string_view home_of(corev1::persistent_volume volume) noexcept;

/// Returns the conditions of any kind, including custom resources.
[[nodiscard]] api::list_view<metav1::condition> conditions_of(const api::json::object& object) noexcept;
/// Formats the selector as "a=b,c=d".
[[nodiscard]] std::string selector_text(corev1::service service);

/// "pod/web-1", "deployment/web"
[[nodiscard]] std::string name_of(const api::json::object& object);
/// Whether the object's own status says that it is in its desired state.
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
[[nodiscard]] reason webhook_reason(const api::json::object& object, const webhook_evidence& webhook,
                                    api::time_point now);

} // namespace troupe::policies::inspection
