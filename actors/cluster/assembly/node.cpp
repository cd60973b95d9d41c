#include "actors/cluster/assembly/node.hpp"
#include "actors/cloud_controller/component.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/dns/component.hpp"
#include "actors/kubelet/component.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/proxy/component.hpp"
#include "actors/cluster/assembly/planned_listeners.hpp"
#include "actors/proxy/network/machine.hpp"
#include "actors/proxy/wireguard/device_actor.hpp"
#include "actors/runtime/component.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "policies/framework/health/problems/memory_cgroup_missing.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/runtime/qos.hpp"
#include "policies/runtime/slice.hpp"
#include "policies/text/strings.hpp"
#include <caf/send.hpp>

namespace troupe::actors::cluster {

namespace {

/// The limits for all pods together: the machine's capacity without the reservations.
policies::oci::resources limits_of_all_pods(const cluster_config& config) {
  const auto machine = kubelet::machine_facts(config.data_dir);
  const auto reserved = config.options.get<kubelet::kubelet_options>().reserved();
  const runtime::cgroups groups;
  policies::oci::resources out;
  if (groups.has_controller("cpu")) out.cpu_shares = policies::node::cpu_shares(machine.milli_cpu - reserved.milli_cpu);
  if (groups.has_controller("memory")) out.memory_limit_bytes = machine.memory_bytes - reserved.memory_bytes;
  const auto kernel_limit = [](const std::string& name) {
    return text::leading_number<std::int64_t>(kubelet::text_of_file("/proc/sys/kernel/" + name));
  };
  if (groups.has_controller("pids"))
    out.pids_limit = policies::oci::all_pods_pids_limit(kernel_limit("pid_max"), kernel_limit("threads-max"));
  return out;
}

/// Pods are evicted before they reach their common limit, where the kernel would kill a container.
auto usage_with_pods(const cluster_config& config) {
  return [data_dir = config.data_dir, instance = config.instance, groups = runtime::cgroups(),
          limit = limits_of_all_pods(config).memory_limit_bytes] {
    auto usage = kubelet::eviction_signals(data_dir);
    usage.pods_memory_limit = static_cast<std::uint64_t>(limit);
    for (const auto& root : {policies::oci::cgroup_root(instance), policies::oci::slice_root(instance)})
      usage.pods_working_set += groups.read(root, runtime::detail::resources).working_set_bytes;
    return usage;
  };
}

void describe_runtime(const cluster_config& config, kubelet::kubelet_config& node) {
  const auto found = runtime::name_of_runtime(config);
  node.runtime_name = found.name;
  node.facts.runtime = found.full;
  node.facts.handlers = found.handlers;
  node.facts.groups_policy = node.abilities.groups_policy = found.groups_policy;
  node.abilities.user_namespaces =
      std::ranges::any_of(found.handlers, [](const auto& each) { return each.name.empty() && each.user_namespaces; });
  node.eviction.machine = usage_with_pods(config);
  // A CRI runtime does not limit logs, so a burst grows until the next check.
  if (config.container_runtime().kind != runtime_kind::embedded) node.log_interval = std::chrono::seconds(1);
  if (const runtime::cgroups groups; groups.usable() && !groups.has_controller("memory"))
    node.host_problems.push_back(
        {health::memory_cgroup_missing, "nodes/" + config.node_name,
         "the memory cgroup is disabled, so the memory of pods can be neither limited nor measured"});
}

void configure_runtime(const cluster_config& config, runtime::embedded_config& node) {
  constexpr std::uint32_t pod_mtu_max = 9000; // Jumbo frames. Only the loopback device has a larger MTU.
  node.mtu = std::min(network::pod_mtu(config.instance, config.node_ip, config.network), pod_mtu_max);
  if (config.uses_wireguard()) node.mtu -= policies::network::wireguard_overhead;
  node.all_pods = limits_of_all_pods(config);
  node.image_pulls = static_cast<std::uint32_t>(config.options.get<kubelet::kubelet_config>().pulls.pulls_max);
  // The runtime of another kubelet on this host would use a file in the default directory.
  if (config.container_runtime().kind == runtime_kind::embedded && !node.publishes_network)
    node.publishes_network = kubelet::standard_directory(config.data_dir).claim().has_value();
}

} // namespace

child_list nodes(const cluster_config& config, const node_parts& parts) {
  kubelet::kubelet_parts inputs{parts.env, parts.directory, parts.recorder, parts.hollow_volumes,
                                cloud::registration_taints(config)};
  inputs.own_tcp_ports = protected_ports(planned_listeners(config));
  inputs.spawn_hollow = [=](caf::actor_system& system, const std::string& node, const std::string& pod_cidr) {
    return runtime::spawn_simulated(system, parts.env, config, node, pod_cidr, parts.hollow_pods);
  };
  child_list out;
  if (runtime::runs_containers(config)) {
    out = proxy::make_pod_network(config, parts.env, parts.directory);
    inputs.spawn_runtime = [config, env = parts.env](caf::actor_system& system) {
      return runtime::spawn_runtime(system, env, config, [&config](auto& node) { configure_runtime(config, node); });
    };
    inputs.describe_runtime = [config](kubelet::kubelet_config& node) { describe_runtime(config, node); };
  }
  add_children(out, kubelet::make_children(config, inputs));
  return out;
}

child_list traffic_children(const cluster_config& config, const environment_ptr& env,
                            const directory::directory_actor& directory) {
  if (config.container_runtime().kind == runtime_kind::hollow) return {};
  auto out = proxy::make_children(config, planned_listeners(config), env, directory);
  if (config.worker && !config.disables(component::load_balancer))
    out.push_back(cloud::address_speaker(config, directory));
  const auto placed = [config](const node_list& records) { return with_placement(config, records); };
  add_children(out, dns::make_children(
                        config, env, directory,
                        [address = config.dns_address] { return kubelet::resolv_conf_for_host(address); }, placed,
                        kubelet::text_of_file("/etc/hosts")));
  return out;
}

error_or<> check_node(const cluster_config& config) {
  if (runtime::runs_containers(config) && config.uses_wireguard())
    if (auto installed = wireguard::check_tools(); !installed) return installed;
  return runtime::check_runtime(config);
}

} // namespace troupe::actors::cluster
