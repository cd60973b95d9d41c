#include "actors/kubelet/devices/pod_resources_report.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>

namespace troupe::actors::devices {

namespace {

/// Like the kubelet, this adds one entry for each device and NUMA node.
void report_devices(google::protobuf::RepeatedPtrField<podresources::Devices>& out, const std::string& resource,
                    const policies::devices::id_set& ids, const policies::devices::ledger& ledger) {
  for (const auto& id : ids) {
    const auto nodes = ledger.numa_nodes_of(resource, id);
    for (std::size_t i = 0; i < std::max<std::size_t>(nodes.size(), 1); ++i) {
      auto& entry = *out.Add();
      entry.set_resource(resource);
      entry.add_ids(id);
      if (!nodes.empty()) entry.mutable_topology()->add_nodes()->set_id(nodes[i]);
    }
  }
}

podresources::Claim report_claim(const policies::dra::held_claim& claim) {
  podresources::Claim out;
  out.set_name(claim.name);
  out.set_namespace_(claim.ns);
  for (const auto& prepared : claim.devices) {
    auto& device = *out.add_devices();
    device.set_driver(prepared.driver);
    device.set_pool(prepared.pool);
    device.set_name(prepared.name);
    device.set_share_id(prepared.share_id);
    for (const auto& name : prepared.cdi_devices)
      device.add_cdi_devices()->set_name(name);
  }
  return out;
}

} // namespace

podresources::Pod report_pod(const api::object& pod, const policies::devices::ledger& ledger,
                             const held_claims& claims) {
  using policies::node::container_kind;
  const std::string uid(pod.uid());
  podresources::Pod out;
  out.set_name(std::string(pod.name()));
  out.set_namespace_(std::string(pod.ns()));
  for (const auto& each : policies::node::containers_of(pod)) {
    if (each.kind == container_kind::init || each.kind == container_kind::ephemeral) continue;
    auto& container = *out.add_containers();
    container.set_name(std::string(each.name()));
    for (const auto* allocated : ledger.of(uid, each.name()))
      report_devices(*container.mutable_devices(), allocated->resource, allocated->devices, ledger);
    for (const auto& entry : policies::dra::claims_of(pod.body())) {
      if (policies::dra::requests_used_by(pod, each.spec, entry).empty()) continue;
      for (const auto& [claim_uid, claim] : claims)
        if (claim.name == entry.claim && claim.pods.contains(uid)) *container.add_claims() = report_claim(claim);
    }
  }
  return out;
}

podresources::AllocatableResponse report_allocatable(const policies::devices::ledger& ledger) {
  podresources::AllocatableResponse out;
  for (const auto& [resource, amount] : ledger.amounts())
    report_devices(*out.mutable_devices(), resource, ledger.healthy(resource), ledger);
  return out;
}

} // namespace troupe::actors::devices
