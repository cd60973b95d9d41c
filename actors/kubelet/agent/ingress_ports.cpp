#include "actors/kubelet/agent/ingress_ports.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/framework/health/problems/ingress_port_taken.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

bool ingress_port_guard::update(corev1::node node) {
  const auto ports = std::make_shared<const port_set>(policies::services::ingress_ports_of(node));
  ports_.store(ports);
  return !ports->empty();
}

std::uint16_t ingress_port_guard::port_taken_by(corev1::pod pod) const {
  return policies::node::ingress_port_taken_by(pod, *ports_.load());
}

error_or<> ingress_port_guard::check(corev1::pod pod) const {
  const auto port = port_taken_by(pod);
  if (port == 0) return {};
  return failure(
      error_code::in_use,
      fmt::format("hostPort {}/TCP is in use by the built-in ingress proxy; choose another port, or use an Ingress",
                  port));
}

void ingress_port_guard::report(const health::reporter& problems, const std::string& subject,
                                const pod_list& pods) const {
  std::string cause;
  for (const auto& pod : pods)
    if (const auto port = port_taken_by(*pod); port != 0 && !corev1::pod(*pod).status().pod_ip().empty())
      cause = fmt::format("pod {} has hostPort {} and receives the requests for the node's Ingresses",
                          pod->key().text(), port);
  problems.set(health::ingress_port_taken, subject, cause);
}

} // namespace troupe::actors::kubelet
