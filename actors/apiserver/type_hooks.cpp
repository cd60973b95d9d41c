#include "actors/apiserver/type_hooks.hpp"

namespace troupe::actors::apiserver {

const type_hooks& hooks_of(const api::group_resource& type) noexcept {
  static const type_hooks none, services{allocate, nullptr, note_addresses, forget_addresses},
      grants{check_grant, nullptr, nullptr, nullptr}, namespaces{nullptr, warn_of_pods, nullptr, nullptr};
  if (access_view::takes(type)) return grants;
  static const type_hooks of_policies{check_parameter_rights};
  if (policies::admission_policy::is_own_type(type)) return of_policies;
  static const type_hooks addresses{nullptr, take_address, nullptr, nullptr};
  if (type.resource == "ipaddresses" && type.group == "networking.k8s.io") return addresses;
  if (!type.group.empty()) return none;
  return type.resource == "services" ? services : type.resource == "namespaces" ? namespaces : none;
}

} // namespace troupe::actors::apiserver
