#include "actors/cluster/assembly/node_resources.hpp"
#include "actors/kubelet/images/imported_images.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/runtime/slice.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

/// Pods are evicted before they reach their common limit, where the kernel would kill a container.
auto usage_with_pods(const cluster_config& config) {
  return [data_dir = config.data_dir, instance = config.instance, groups = runtime::cgroups(),
          limit = limits_of_all_pods(config).memory_limit_bytes] {
    auto usage = kubelet::machine_usage(data_dir);
    usage.pods_memory_limit = static_cast<std::uint64_t>(limit);
    for (const auto& root : {policies::oci::cgroup_root(instance), policies::oci::slice_root(instance)})
      usage.pods_working_set += groups.read(root, runtime::detail::resources).working_set_bytes;
    return usage;
  };
}

} // namespace

policies::oci::resources limits_of_all_pods(const cluster_config& config) {
  const auto machine = kubelet::machine_facts(config.data_dir);
  const auto reserved =
      policies::node::parse_reserved(config.options.all_reserved()).value_or(policies::node::reserved_resources{});
  const runtime::cgroups groups;
  policies::oci::resources out;
  if (groups.has_controller("cpu")) out.cpu_shares = policies::node::cpu_shares(machine.milli_cpu - reserved.milli_cpu);
  if (groups.has_controller("memory")) out.memory_limit_bytes = machine.memory_bytes - reserved.memory_bytes;
  return out;
}

void protect_node(const cluster_config& config, kubelet::kubelet_config& node) {
  using policies::node::signal;
  auto& eviction = node.eviction;
  auto& facts = node.facts;
  eviction.machine = usage_with_pods(config);
  eviction.thresholds = policies::node::parse_thresholds(config.eviction_hard).value_or(eviction.thresholds);
  eviction.pinned_images = [data_dir = config.data_dir] { return kubelet::imported_images(data_dir); };
  eviction.images_high = config.image_gc_high;
  eviction.images_low = std::min(config.image_gc_low, config.image_gc_high);
  for (const auto& threshold : eviction.thresholds) {
    if (threshold.what == signal::memory) facts.eviction_memory_bytes = threshold.of(facts.memory_bytes);
    if (threshold.what == signal::disk) facts.eviction_storage_bytes = threshold.of(facts.storage_bytes);
  }
  // This needs CAP_SYS_RESOURCE, whose absence the runtime reports. Containers get their own scores.
  if (const auto done = runtime::files::put("/proc/self/oom_score_adj", "-999"); !done)
    spdlog::info("kubelet: oom_score_unchanged error={:?}", done.error());
  if (const runtime::cgroups groups; groups.usable() && !groups.has_controller("memory"))
    node.host_problems.push_back(
        {"MemoryCgroupMissing", "nodes/" + config.node_name,
         "the memory cgroup is disabled, so the memory of pods can be neither limited nor measured",
         "Add cgroup_enable=memory to the kernel command line and reboot. On Raspberry Pi OS, edit "
         "/boot/firmware/cmdline.txt."});
}

} // namespace troupe::actors::cluster
