#include "policies/framework/residency.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/services/corefile.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>

namespace troupe::policies::residency {

bool allows_partial(const api::group_resource& type, const schema::registry& types) {
  if (type.group.empty()) return type.resource == "secrets" || type.resource == "configmaps";
  const auto* stored = types.find_stored(type);
  if (!stored || !stored->custom || type.group == "gateway.networking.k8s.io") return false;
  if (type.group == "helm.cattle.io") return false;
  // The disruption controller reads the replica count.
  return std::ranges::none_of(types.all(), [&](const schema::descriptor& version) {
    return version.storage == type && version.find_subresource("scale") != nullptr;
  });
}

bool is_large(std::size_t text_bytes, bool crowded) {
  // Below the second size, a partial object saves too little.
  constexpr std::size_t always = 8 << 10, if_crowded = 1 << 10;
  return text_bytes >= tunable("watch_cache.partial_bytes", always) || (crowded && text_bytes >= if_crowded);
}

bool is_pinned(const api::group_resource& type, const api::object& whole) {
  if (!type.group.empty()) return false;
  if (type.resource == "configmaps")
    return whole.name() == "kube-root-ca.crt" || (whole.ns() == "kube-public" && whole.name() == "cluster-info") ||
           (whole.ns() == "kube-system" && whole.name() == "kube-dns") ||
           services::is_coredns_config_map(whole.ns(), whole.name());
  const auto kind = api::secret_type(whole);
  // Ingresses and Gateways accept certificates from Secrets of any type.
  return kind == "kubernetes.io/service-account-token" || kind == "bootstrap.kubernetes.io/token" ||
         api::find(whole.body(), {"data", "tls.crt"}) || api::find(whole.body(), {"data", "tls.key"});
}

} // namespace troupe::policies::residency
