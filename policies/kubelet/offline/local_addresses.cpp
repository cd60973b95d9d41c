#include "policies/kubelet/offline/local_addresses.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/editors/discovery_v1.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::offline {

namespace {

namespace json = api::json;

struct local_endpoint {
  std::string ips; ///< A dual-stack list; empty if the pod is not running
  bool ready = false;
};
using endpoints_by_uid = std::map<std::string, local_endpoint, std::less<>>;

std::string ips_in(corev1::pod_status status) {
  std::string out(status.pod_ip());
  if (const auto second = status.pod_ips()[1].ip(); !out.empty() && !second.empty()) out.append(",").append(second);
  return out;
}

/// The result has an older revision, so that a kubelet replaces it with the API server's version.
api::object_ptr with_ips(const api::object& pod, const std::string& ips) {
  auto body = pod.body();
  const auto status = corev1::pod_editor(body).status().clear_pod_ip().clear_pod_ips();
  if (!ips.empty()) {
    status.set_pod_ip(services::primary_item(ips));
    for (const auto ip : text::split(ips, ','))
      status.add_to_pod_ips().set_ip(ip);
  }
  return api::object::make(std::move(body), pod.revision() - 1);
}

/// Returns null if the slice has no endpoint of a pod in `local`.
api::object_ptr with_endpoints(const api::object& slice, const endpoints_by_uid& local, bool publish_not_ready) {
  const discoveryv1::endpoint_slice view(slice);
  const auto is_local = [&](discoveryv1::endpoint each) { return local.contains(each.target_ref().uid()); };
  if (view.address_type() == "FQDN" || !view.endpoints().find_if(is_local)) return nullptr;
  const auto family = view.address_type() == "IPv6" ? text::ip_family::ipv6 : text::ip_family::ipv4;
  json::array endpoints;
  for (const auto each : view.endpoints()) {
    auto document = each.document();
    if (const auto pod = local.find(each.target_ref().uid()); pod != local.end()) {
      const auto& [ips, ready] = pod->second;
      const auto ip = services::item_for(family, ips);
      if (ip.empty()) continue;
      const bool terminating = each.conditions().terminating().value_or(false);
      const discoveryv1::endpoint_editor edit(document);
      edit.clear_addresses().add_to_addresses(ip);
      edit.conditions().set_serving(ready).set_ready(publish_not_ready || (ready && !terminating));
    }
    endpoints.push_back(std::move(document));
  }
  auto body = slice.body();
  discoveryv1::endpoint_slice_editor(body).set_endpoints(endpoints);
  return api::object::make(std::move(body));
}

void update_slices(tables& state, const endpoints_by_uid& local) {
  const auto slices = state.find({"discovery.k8s.io", "endpointslices"}), owners = state.find({"", "services"});
  if (slices == state.end() || owners == state.end()) return;
  for (const auto& slice : api::object_table(slices->second)) {
    const auto service = owners->second.find(services::service_of_slice(*slice));
    const bool publish_not_ready = service && corev1::service(*service).spec().publish_not_ready_addresses();
    if (auto updated = with_endpoints(*slice, local, publish_not_ready)) slices->second.put(std::move(updated));
  }
}

} // namespace

tables with_local_addresses(tables state) {
  const auto pods = state.find(pods_type), checkpoints = state.find(checkpoints_type);
  if (pods == state.end() || checkpoints == state.end()) return state;
  const auto peers = state.find(network_policy::peers_type);
  endpoints_by_uid local;
  for (const auto& pod : api::object_table(pods->second)) {
    const auto saved = checkpoint_of(*pod, checkpoints->second);
    if (saved.status.empty()) continue;
    const corev1::pod_status status(saved.status);
    const auto ips = ips_in(status);
    local[std::string(pod->uid())] = {ips, api::is_condition_true(status.conditions(), "Ready")};
    if (ips == ips_in(corev1::pod(*pod).status())) continue;
    const auto moved = with_ips(*pod, ips);
    pods->second.put(moved);
    if (peers == state.end()) continue;
    peers->second.erase(pod->key());
    if (auto peer = network_policy::peer_of(*moved)) peers->second.put(api::object::make(std::move(*peer)));
  }
  update_slices(state, local);
  return state;
}

} // namespace troupe::policies::offline
