#include "policies/apiserver/pod_security/checks.hpp"
#include <fmt/format.h>

namespace troupe::policies::pod_security {

verdict run_as_non_root(const subject& pod) {
  const auto whole = pod.spec.security_context().run_as_non_root();
  names silent;
  const auto refusing = pod.containers_where([&](corev1::container container) {
    const auto own = container.security_context().run_as_non_root();
    if (!own.has_value() && !whole.value_or(false)) silent.emplace_back(container.name());
    return own == false;
  });
  constexpr auto reason = "runAsNonRoot != true";
  if (auto who = setters(whole == false, refusing); !who.empty())
    return violation{reason, who + " must not set securityContext.runAsNonRoot=false"};
  if (silent.empty()) return {};
  return violation{reason, fmt::format("pod or {} must set securityContext.runAsNonRoot=true",
                                       counted("container", "containers", silent))};
}

verdict run_as_non_root_35(const subject& pod) { return pod.own_users() ? verdict{} : run_as_non_root(pod); }

verdict run_as_user(const subject& pod) {
  const auto as_root = [](auto holder) { return holder.security_context().run_as_user() == 0; };
  auto who = setters(as_root(pod.spec), pod.containers_where(as_root));
  if (who.empty()) return {};
  return violation{"runAsUser=0", who + " must not set runAsUser=0"};
}

verdict run_as_user_35(const subject& pod) { return pod.own_users() ? verdict{} : run_as_user(pod); }

} // namespace troupe::policies::pod_security
