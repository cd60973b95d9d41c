#include "policies/scheduler/registry.hpp"
#include "policies/scheduler/plugins/dynamic_resources.hpp"
#include "policies/scheduler/plugins/plugins.hpp"
#include "policies/scheduler/plugins/volume_binding.hpp"

namespace troupe::policies::scheduling {

std::vector<plugin> default_plugins() {
  return {
      node_unschedulable::make(),  node_name::make(),      taint_toleration::make(),    node_affinity::make(),
      node_ports::make(),          resources_fit::make(),  volume_restrictions::make(), volume_limits::make(),
      volume_binding::make(),      volume_zone::make(),    topology_spread::make(),     pod_affinity::make(),
      balanced_allocation::make(), image_locality::make(), dynamic_resources::make(),   node_declared_features::make()};
}

bool may_help(const std::vector<plugin>& plugins, plugin_set rejectors, const pod_info& pod,
              const cluster_event& event) {
  bool added = event.what == cluster_event::kind::pod_added,
       storage = event.what == cluster_event::kind::storage_changed,
       devices = event.what == cluster_event::kind::devices_changed;
  if (rejectors == 0) return !added && !storage && !devices;
  for (std::size_t i = 0; i < plugins.size(); ++i) {
    auto& p = plugins[i];
    if ((rejectors >> i & 1) && (!added || p.needs_pods) && (!storage || p.needs_storage) &&
        (!devices || p.needs_devices) && (!p.hint || p.hint(pod, event)))
      return true;
  }
  return false;
}

} // namespace troupe::policies::scheduling
