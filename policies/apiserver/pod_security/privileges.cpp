#include "policies/apiserver/pod_security/checks.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::pod_security {

namespace {

constexpr std::string_view usual_capabilities[] = {"AUDIT_WRITE", "CHOWN",  "DAC_OVERRIDE",     "FOWNER",  "FSETID",
                                                   "KILL",        "MKNOD",  "NET_BIND_SERVICE", "SETFCAP", "SETGID",
                                                   "SETPCAP",     "SETUID", "SYS_CHROOT"};

/// Containers that add capabilities besides the allowed ones, and which.
struct additions {
  names containers;
  sorted_names capabilities;

  template <class Allowed> additions(const subject& pod, Allowed allowed) {
    containers = pod.containers_where([&](corev1::container container) {
      bool bad = false;
      for (const auto capability : container.security_context().capabilities().add())
        if (!allowed(capability)) {
          capabilities.emplace(capability);
          bad = true;
        }
      return bad;
    });
  }
  std::string text() const {
    return fmt::format("{} must not include {} in securityContext.capabilities.add",
                       counted("container", "containers", containers), in_quotes(capabilities));
  }
};

} // namespace

verdict privileged(const subject& pod) {
  const auto containers = pod.containers_where(
      [](corev1::container container) { return container.security_context().privileged().value_or(false); });
  if (containers.empty()) return {};
  return violation{"privileged",
                   counted("container", "containers", containers) + " must not set securityContext.privileged=true"};
}

verdict privilege_escalation(const subject& pod) {
  const auto containers = pod.containers_where([](corev1::container container) {
    return container.security_context().allow_privilege_escalation().value_or(true);
  });
  if (containers.empty()) return {};
  return violation{"allowPrivilegeEscalation != false", counted("container", "containers", containers) +
                                                            " must set securityContext.allowPrivilegeEscalation=false"};
}

verdict privilege_escalation_25(const subject& pod) { return pod.of_windows() ? verdict{} : privilege_escalation(pod); }

verdict baseline_capabilities(const subject& pod) {
  additions bad(pod, [](std::string_view capability) {
    return std::find(std::begin(usual_capabilities), std::end(usual_capabilities), capability) !=
           std::end(usual_capabilities);
  });
  if (bad.containers.empty()) return {};
  return violation{"non-default capabilities", bad.text()};
}

verdict restricted_capabilities(const subject& pod) {
  const auto keeping = pod.containers_where(
      [](corev1::container container) { return !container.security_context().capabilities().drop().contains("ALL"); });
  additions bad(pod, [](std::string_view capability) { return capability == "NET_BIND_SERVICE"; });
  if (keeping.empty() && bad.containers.empty()) return {};
  std::string detail;
  if (!keeping.empty())
    detail = counted("container", "containers", keeping) + " must set securityContext.capabilities.drop=[\"ALL\"]";
  if (!bad.containers.empty()) detail += (detail.empty() ? "" : "; ") + bad.text();
  return violation{"unrestricted capabilities", detail};
}

verdict restricted_capabilities_25(const subject& pod) {
  return pod.of_windows() ? verdict{} : restricted_capabilities(pod);
}

} // namespace troupe::policies::pod_security
