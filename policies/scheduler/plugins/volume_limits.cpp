#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/scheduler/plugins/plugins.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::scheduling::volume_limits {

namespace {

/// Adds the pod's volumes of a driver, by their handles; one that is still to be made counts by its claim.
void add_volumes(std::set<std::string>& to, const pod_info& pod, const storage_tables& tables,
                 std::string_view driver) {
  for (auto& wanted : pod.claims) {
    auto claim = tables.claims.find({pod.key.ns, wanted.name});
    if (!claim) continue;
    const auto volume_name = corev1::persistent_volume_claim_spec(claim->spec()).volume_name();
    if (auto volume = tables.volumes.find({"", std::string(volume_name)})) {
      if (volumes::driver_of(*volume) == driver) to.emplace(volumes::handle_of(*volume));
      continue;
    }
    auto type = tables.classes.find({"", std::string(volumes::class_of(*claim))});
    if (type && storagev1::storage_class(*type).provisioner() == driver) to.insert(claim->key().text());
  }
}

/// Rejects a node that lacks a driver with `preventPodSchedulingIfMissing`. `csi_node` may be null.
status require_drivers(const cycle& c, const api::object_ptr& csi_node) {
  for (const auto& driver : c.all.storage.drivers) {
    if (!storagev1::csi_driver(*driver).spec().prevent_pod_scheduling_if_missing().value_or(false)) continue;
    const auto is_driver = [&](auto each) { return each.name() == driver->name(); };
    if (csi_node && std::ranges::any_of(storagev1::csi_node_spec(csi_node->spec()).drivers(), is_driver)) continue;
    std::set<std::string> needed;
    add_volumes(needed, c.pod, c.all.storage, driver->name());
    if (!needed.empty())
      return status(code::unschedulable_and_unresolvable,
                    std::string(driver->name()).append(" CSI driver is not installed on the node"));
  }
  return {};
}

status filter_full(const cycle& c, const node_info& node) {
  auto& tables = c.all.storage;
  auto known = tables.node_drivers.find({"", std::string(node.name())});
  if (auto installed = require_drivers(c, known); !installed.ok() || !known) return installed;
  for (const auto each : storagev1::csi_node_spec(known->spec()).drivers()) {
    const auto limit = each.allocatable().count().value_or(-1);
    if (limit < 0) continue;
    auto driver = each.name();
    std::set<std::string> there, all;
    for (auto& [key, pod] : node.pods())
      add_volumes(there, *pod, tables, driver);
    all = there;
    add_volumes(all, c.pod, tables, driver);
    if (all.size() > there.size() && std::cmp_greater(all.size(), limit))
      return status(code::unschedulable, "node(s) exceed max volume count");
  }
  return {};
}

} // namespace

plugin make() {
  plugin p;
  p.name = "NodeVolumeLimits";
  p.pre_filter = [](cycle& c) { return status(c.pod.claims.empty() ? code::skip : code::success); };
  p.filter = filter_full;
  p.needs_storage = true;
  p.hint = [](const pod_info&, const cluster_event&) { return true; };
  return p;
}

} // namespace troupe::policies::scheduling::volume_limits
