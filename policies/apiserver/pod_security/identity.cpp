#include "policies/apiserver/pod_security/checks.hpp"
#include <fmt/format.h>

namespace troupe::policies::pod_security {

namespace {

/// The value of a field that may be unset.
std::optional<bool> non_root(const json::object& holder) {
  auto* value = api::find(holder, {"securityContext", "runAsNonRoot"});
  if (!value || !value->is_bool()) return {};
  return value->get_bool();
}

bool as_root(const json::object& holder) { return api::int_at(holder, {"securityContext", "runAsUser"}, -1) == 0; }

} // namespace

verdict run_as_non_root(const subject& pod) {
  auto whole = non_root(pod.spec);
  names refusing, silent;
  pod.each_container([&](std::string_view name, const json::object& container) {
    auto own = non_root(container);
    if (own && !*own) refusing.emplace_back(name);
    if (!own && !whole.value_or(false)) silent.emplace_back(name);
  });
  constexpr auto reason = "runAsNonRoot != true";
  if (auto who = setters(whole && !*whole, refusing); !who.empty())
    return violation{reason, who + " must not set securityContext.runAsNonRoot=false"};
  if (silent.empty()) return {};
  return violation{reason, fmt::format("pod or {} must set securityContext.runAsNonRoot=true",
                                       counted("container", "containers", silent))};
}

verdict run_as_non_root_35(const subject& pod) { return pod.own_users() ? verdict{} : run_as_non_root(pod); }

verdict run_as_user(const subject& pod) {
  names containers;
  pod.each_container([&](std::string_view name, const json::object& container) {
    if (as_root(container)) containers.emplace_back(name);
  });
  auto who = setters(as_root(pod.spec), containers);
  if (who.empty()) return {};
  return violation{"runAsUser=0", who + " must not set runAsUser=0"};
}

verdict run_as_user_35(const subject& pod) { return pod.own_users() ? verdict{} : run_as_user(pod); }

} // namespace troupe::policies::pod_security
