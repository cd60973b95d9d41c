#include "actors/cluster/process/disk_reserve.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include "actors/runtime/component.hpp"

namespace troupe::actors::cluster {

std::uintmax_t eviction_reserve(const cluster_config& config, const std::string& existing_directory) {
  if (!runtime::runs_containers(config)) return 0;
  const auto& thresholds = config.options.get<kubelet::kubelet_options>().eviction_hard;
  const kubelet::disk_guard guard{config.data_dir, unwrap(policies::node::parse_thresholds(thresholds))};
  return guard.eviction_reserve(existing_directory);
}

} // namespace troupe::actors::cluster
