#pragma once
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/pod_list.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <memory>
#include <set>

namespace troupe::actors::kubelet {

/// Keeps a `hostPort` from taking the requests of all Ingresses. The ports belong to whichever had them first, so
/// another ingress controller can use them while the built-in one serves nothing. All methods are thread-safe.
class ingress_port_guard {
public:
  /// Returns whether the node serves Ingresses.
  bool update(corev1::node node);
  /// Fails if the pod cannot get a sandbox now.
  [[nodiscard]] error_or<> check(corev1::pod pod) const;
  /// Reports the running pod that had a port before the first Ingress, if there is one.
  void report(const health::reporter& problems, const std::string& subject, const pod_list& pods) const;

private:
  [[nodiscard]] std::uint16_t port_taken_by(corev1::pod pod) const;

  using port_set = std::set<std::uint16_t>;
  std::atomic<std::shared_ptr<const port_set>> ports_{std::make_shared<const port_set>()};
};

} // namespace troupe::actors::kubelet
