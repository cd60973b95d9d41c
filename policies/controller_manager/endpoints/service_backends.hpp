#pragma once
#include "policies/api/object.hpp"
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

namespace json = boost::json;

constexpr std::string_view headless_label = "service.kubernetes.io/headless";
constexpr std::string_view trigger_annotation = "endpoints.kubernetes.io/last-change-trigger-time";

/// Pods that give different numbers to a named target port each need their own list of the Service's ports, and their
/// own EndpointSlice. This limits the total length of those lists.
constexpr std::size_t service_port_lists_max = 100'000;

/// One port of a service as one pod serves it.
struct backend_port {
  std::string name;
  std::int64_t port = 0; ///< number at the pod
  std::string protocol;
  std::string app_protocol; ///< empty where the service names none
  auto operator<=>(const backend_port&) const = default;
};

/// One pod behind a service.
struct backend {
  api::object_ptr pod;
  /// Sorted; ports whose name the pod does not have are missing. Pods with equal ports have the same pointer, so that
  /// the cost of a Service is that of its ports plus its pods, not their product.
  std::shared_ptr<const std::vector<backend_port>> ports;
  bool ready = false;   ///< the pod is ready, or the service publishes pods that are not
  bool serving = false; ///< the pod is ready, going away or not
  bool terminating = false;
};

/// Whether controllers write endpoints for the service: it has a selector and is no ExternalName.
[[nodiscard]] bool has_backends(corev1::service service) noexcept;

/// Labels of what lists the service's endpoints: its own, and whether it is headless.
[[nodiscard]] json::object endpoint_labels(const api::object& service);

/// The pods that a service selects, in order of name: those with an address that have not finished. Pods that are going
/// away are in only with `terminating::included` or where the service publishes pods that are not ready.
/// `omitted` counts the pods that are left out because of `service_port_lists_max`.
enum class terminating { excluded, included };
[[nodiscard]] std::vector<backend> service_backends(const api::object& service, const api::object_table& pods,
                                                    terminating pods_that_leave, std::size_t* omitted = nullptr);

/// Whether a change of a pod can change any endpoints. Either version may be null.
[[nodiscard]] bool changes_backend(const api::object* before, const api::object* after);

/// The pod's address, and all its addresses.
[[nodiscard]] std::string_view pod_ip(corev1::pod pod) noexcept;
[[nodiscard]] std::vector<std::string_view> pod_ips(corev1::pod pod);

/// The `targetRef` of an endpoint.
[[nodiscard]] json::object target_reference(const api::object& pod);

/// Relates Services to the pods that they select. A pod's change then costs nothing for unrelated Services, and a
/// Service's pass nothing for unrelated pods.
class service_index {
public:
  void put_service(const api::object& service);
  void erase_service(const api::object_key& service);

  /// Records a version of a pod, and returns the Services that select it.
  std::vector<api::object_key> put_pod(const api::object& pod);
  /// Returns the pods of `all` that the Service selects. Only the first call for a selector searches the namespace.
  [[nodiscard]] api::object_table pods_of(const api::object_key& service, const api::object_table& all);

  /// How many selectors have been matched against a pod.
  [[nodiscard]] std::size_t comparisons() const noexcept { return comparisons_; }

private:
  using label = std::tuple<std::string, std::string, std::string>; ///< Namespace, key and value.
  struct entry {
    api::label_selector selector;
    label filed_under;
    std::optional<std::set<std::string>> pods = {}; ///< May also name pods that are gone or no longer selected.
  };
  [[nodiscard]] bool selects(const entry& service, const api::object& pod);

  std::map<api::object_key, entry> services_;
  std::map<label, std::set<api::object_key>, std::less<>>
      by_label_; ///< Each Service is under one label of its selector.
  std::size_t comparisons_ = 0;
};

} // namespace troupe::policies::controllers
