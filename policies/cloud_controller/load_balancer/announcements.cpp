#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/services/served_ports.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/proxy/interface/routes.hpp"
#include <algorithm>

namespace troupe::policies::load_balancer {

namespace {

struct candidate {
  std::string_view name;
  std::uint64_t id = 0;
  bool ready = false;
  bool serves_gateways = true;
};

/// Keeps those that pass the test, unless none does.
template <class Test> void prefer(std::vector<candidate>& all, Test passes) {
  if (std::ranges::any_of(all, passes)) std::erase_if(all, [&](auto& each) { return !passes(each); });
}

void add_relayed(std::vector<relayed_port>& out, corev1::service service, corev1::load_balancer_ingress entry) {
  const auto targets = services::cluster_ips_of(service);
  const auto ports = service.spec().ports();
  if (targets.size() != 1 || targets[0].v6) return; // The Service proxy serves an IPv6 Service without a relay.
  const services::served_ports served(entry);
  const auto sources = services::source_ranges(service);
  // The Service proxy does not serve such a Service either, and reports it.
  if (sources && ports.size() * sources->size() > services::service_entries_max) return;
  for (const auto each : ports) {
    auto protocol = services::port_protocol(each);
    auto number = each.port();
    if (protocol != "SCTP" && served.contains(protocol, number))
      out.push_back({protocol == "UDP", static_cast<std::uint16_t>(number), targets[0].v4(), sources});
  }
}

} // namespace

std::uint64_t speaker_id(std::string_view cluster_id, std::string_view node) noexcept {
  return schema::fingerprint(node, schema::fingerprint(cluster_id)) | std::uint64_t{1} << 63;
}

std::map<services::any_ip, announcement> announcements_of(const speaker_view& view) {
  std::map<services::any_ip, announcement> out;
  for (auto& service : view.services)
    for (const auto entry : services::ingress_of(*service))
      if (auto address = services::parse_any_ip(entry.ip())) {
        out[*address].services.push_back(service);
        if (!services::is_ipv4(*address)) add_relayed(out[*address].relayed, *service, entry);
      }
  if (out.empty()) return out;
  std::vector<candidate> usable;
  for (auto& node : view.nodes) {
    if (auto told = cloud::balancer_node(*node); told && !told->contains("hollow"))
      usable.push_back({node->name(), speaker_id(view.cluster_id, node->name()), api::bool_at(*told, {"ready"}),
                        !told->contains("noGateways")});
  }
  prefer(usable, [](auto& each) { return each.ready; });
  const auto self = speaker_id(view.cluster_id, view.node);
  for (auto& [address, what] : out) {
    auto candidates = usable;
    for (auto& service : what.services) {
      if (service->labels().contains(services::node_proxy_label))
        prefer(candidates, [](auto& each) { return each.serves_gateways; });
      if (!services::keeps_client_addresses(*service)) continue;
      auto counts = services::ready_endpoints_by_node(services::slices_of(view.slices, service->key()));
      prefer(candidates, [&](auto& each) { return counts.contains(each.name); });
    }
    if (std::ranges::count(candidates, view.node, &candidate::name) == 0) continue;
    const auto better = std::ranges::count_if(
        candidates, [self, &at = address](auto& each) { return score_of(each.id, at) > score_of(self, at); });
    what.own = {static_cast<std::size_t>(better), candidates.size() == 1};
  }
  return out;
}

} // namespace troupe::policies::load_balancer
