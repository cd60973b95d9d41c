#include "policies/apiserver/pod_security/checks.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::pod_security {

namespace {

constexpr std::string_view usual_capabilities[] = {"AUDIT_WRITE", "CHOWN",  "DAC_OVERRIDE",     "FOWNER",  "FSETID",
                                                   "KILL",        "MKNOD",  "NET_BIND_SERVICE", "SETFCAP", "SETGID",
                                                   "SETPCAP",     "SETUID", "SYS_CHROOT"};

bool lists_capability(const json::object& container, std::string_view list, std::string_view name) {
  auto* found = api::array_at(container, {"securityContext", "capabilities", list});
  return found && std::any_of(found->begin(), found->end(),
                              [&](auto& entry) { return entry.is_string() && entry.get_string() == name; });
}

/// Containers that add capabilities besides the allowed ones, and which.
struct additions {
  names containers;
  sorted_names capabilities;

  template <class Allowed> additions(const subject& pod, Allowed allowed) {
    pod.each_container([&](std::string_view name, const json::object& container) {
      auto* added = api::array_at(container, {"securityContext", "capabilities", "add"});
      bool bad = false;
      if (added)
        for (auto& entry : *added)
          if (std::string_view capability = entry.is_string() ? std::string_view(entry.get_string()) : "";
              !allowed(capability)) {
            capabilities.emplace(capability);
            bad = true;
          }
      if (bad) containers.emplace_back(name);
    });
  }
  std::string text() const {
    return fmt::format("{} must not include {} in securityContext.capabilities.add",
                       counted("container", "containers", containers), in_quotes(capabilities));
  }
};

} // namespace

verdict privileged(const subject& pod) {
  names containers;
  pod.each_container([&](std::string_view name, const json::object& container) {
    if (api::bool_at(container, {"securityContext", "privileged"})) containers.emplace_back(name);
  });
  if (containers.empty()) return {};
  return violation{"privileged",
                   counted("container", "containers", containers) + " must not set securityContext.privileged=true"};
}

verdict privilege_escalation(const subject& pod) {
  names containers;
  pod.each_container([&](std::string_view name, const json::object& container) {
    if (api::bool_at(container, {"securityContext", "allowPrivilegeEscalation"}, true)) containers.emplace_back(name);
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
  names keeping;
  pod.each_container([&](std::string_view name, const json::object& container) {
    if (!lists_capability(container, "drop", "ALL")) keeping.emplace_back(name);
  });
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
