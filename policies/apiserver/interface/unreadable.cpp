#include "policies/apiserver/interface/unreadable.hpp"
#include "policies/api/schema/registry.hpp"

namespace troupe::policies::pipeline {

bool informers_may_omit_unreadable(const api::group_resource& type) {
  // The kubelet and the garbage collector ask the API server before they treat one of these as deleted.
  if (type.group.empty())
    return type.resource == "secrets" || type.resource == "configmaps" || type.resource == "events";
  // A missing role or binding grants nothing, while a stopped informer would miss revocations.
  if (type.group == "rbac.authorization.k8s.io") return true;
  // An unreadable Lease can be neither renewed nor replaced, and must not stop the other elections.
  if (type.group == "coordination.k8s.io") return true;
  // Of custom resources, only those of the Gateway API have a controller in Troupe.
  return type.group != "gateway.networking.k8s.io" && !schema::registry::builtin().find_stored(type);
}

} // namespace troupe::policies::pipeline
