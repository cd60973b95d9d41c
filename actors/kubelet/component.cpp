#include "actors/kubelet/component.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "actors/kubelet/devices/claims.hpp"
#include "actors/kubelet/devices/pod_resources.hpp"
#include "actors/kubelet/images/eviction_reserve.hpp"
#include "actors/kubelet/images/imported_images.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/marker_process.hpp"
#include "actors/kubelet/mounts/mounter.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/logind/shutdown_delay.hpp"
#include "policies/api/hardening.hpp"
#include "policies/api/release.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include "policies/kubelet/pod/host_resolver.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include "policies/text/strings.hpp"
#include <cstdlib>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace {

/// There may be thousands of nodes, so they share one copy of this.
struct node_inputs : kubelet_parts {
  process_config host;
};
using node_inputs_ptr = std::shared_ptr<const node_inputs>;

/// When `source` exits, `target` exits for the same reason.
void propagate_exit(const any_actor& source, const any_actor& target) {
  source.handle()->attach_functor([weak = weak_handle<>(target.handle())](const caf::error& error) {
    auto reason = error ? error : caf::make_error(caf::exit_reason::user_shutdown);
    if (const auto other = weak.lock()) actors::notify(other, caf::exit_msg{other.address(), std::move(reason)});
  });
}

/// Makes actors exit together, so that a supervisor needs to monitor only the first.
any_actor exit_together(any_actor first, std::initializer_list<any_actor> others) {
  if (!first) return first;
  for (const auto& other : others) {
    propagate_exit(first, other);
    propagate_exit(other, first);
  }
  return first;
}

any_actor exit_together(const runtime::handles& all) { return exit_together(all.pods, {all.images, all.sessions}); }

supervisor::child_spec helper_child(std::string name, std::function<any_actor(caf::actor_system&)> make) {
  return {.name = std::move(name), .make = [make = std::move(make)](auto* parent) { return make(parent->system()); }};
}

/// Adds the facts that real and simulated nodes have in common.
void identify_node(policies::node::node_facts& facts, const node_inputs& inputs, const std::string& name,
                   const std::string& pod_cidr) {
  const auto& host = inputs.host;
  facts.name = name;
  facts.addresses = {host.node_ip};
  if (!host.secondary_node_ip.empty()) facts.addresses.push_back(host.secondary_node_ip);
  // Troupe's own version is build metadata of the Kubernetes version.
  facts.version =
      host.version.empty() ? TROUPE_KUBERNETES_VERSION : TROUPE_KUBERNETES_VERSION "+troupe-" + host.version;
  facts.pod_cidr = pod_cidr;
  facts.taints = inputs.taints;
  if (name != host.node_name) return;
  // The flags were validated when they were parsed.
  const auto& options = host.options.get<kubelet_options>();
  if (auto labels = policies::node::parse_node_labels(options.labels.value_or(""))) facts.labels.merge(*labels);
  for (auto& taint : policies::node::list_items(options.taints.value_or("")))
    facts.taints.push_back(std::move(taint));
  facts.external_ip = options.external_ip;
  facts.pods_max = options.max_pods.value_or(facts.pods_max);
  const auto reserved = options.reserved();
  facts.reserved_milli_cpu = reserved.milli_cpu;
  facts.reserved_memory_bytes = reserved.memory_bytes;
  facts.reserved_storage_bytes = reserved.storage_bytes;
}

kubelet_config hollow_kubelet_config(const node_inputs& inputs, const std::string& name, const std::string& pod_cidr) {
  kubelet_config config;
  config.facts.milli_cpu = 32'000;
  config.facts.memory_bytes = std::int64_t(256) << 30;
  config.facts.storage_bytes = std::int64_t(1) << 40;
  config.facts.kernel = "hollow";
  config.facts.os_image = "hollow";
  config.facts.runtime = "hollow://1";
  config.facts.labels["troupe.dev/hollow"] = "true";
  identify_node(config.facts, inputs, name, pod_cidr);
  config.dns.domain = inputs.host.domain;
  config.offline_autonomy = inputs.host.options.get<kubelet_config>().offline_autonomy;
  // No recorder: three events a pod would be most of a simulation's writes. Thousands of leases every ten seconds would
  // be the whole load of an idle simulation.
  config.lease_interval = std::chrono::seconds(20);
  config.status_interval = std::chrono::seconds(60);
  config.settle = std::chrono::seconds(5);
  return config;
}

/// Simulated pods use the shared range of RFC 6598 and the benchmarking range of RFC 5180, which no real node uses.
std::string simulated_pod_cidrs(const process_config& host, std::uint32_t node) {
  std::vector<std::string> out;
  for (const auto family : policies::services::families_in(host.cluster_cidr))
    out.push_back(to_text(policies::network::node_cidr(
        policies::network::parse_subnets(family == text::ip_family::ipv6 ? "2001:2::/48" : "100.64.0.0/10").at(0),
        node)));
  return text::join(out, ",");
}

supervisor::child_spec hollow_node(const node_inputs_ptr& inputs, const std::string& name, const std::string& pod_cidr,
                                   double first_interval_share) {
  const auto helpers = std::make_shared<node_helpers>();
  const auto start_runtime = [=](caf::actor_system& system) {
    return exit_together(helpers->runtime = inputs->spawn_hollow(system, name, pod_cidr));
  };
  const auto start_prober = [=](caf::actor_system& system) {
    if (inputs->hollow_volumes) helpers->directories = system.spawn(hollow_volumes, inputs->hollow_volumes);
    return helpers->prober = spawn_hollow_prober(system);
  };
  return node_of(*inputs, name, helpers, {helper_child("runtime", start_runtime), helper_child("prober", start_prober)},
                 [=] {
                   auto config = hollow_kubelet_config(*inputs, name, pod_cidr);
                   config.first_interval_share = first_interval_share;
                   return config;
                 });
}

class logind_hold final : public machine_hold {
public:
  explicit logind_hold(std::unique_ptr<net::logind::shutdown_delay> delay) : delay_(std::move(delay)) {}
  void release() override { delay_->release(); }

private:
  std::unique_ptr<net::logind::shutdown_delay> delay_;
};

void configure_shutdown(shutdown_config& config, const kubelet_options& options) {
  const auto total = std::chrono::ceil<std::chrono::seconds>(options.shutdown_grace);
  const auto critical = std::chrono::ceil<std::chrono::seconds>(options.shutdown_grace_critical);
  config.graces = policies::node::shutdown_graces(total.count(), critical.count());
  config.hold = [total](std::function<void(bool)> on_shutdown) -> std::unique_ptr<machine_hold> {
    net::logind::shutdown_delay::options request;
    request.wanted = total;
    auto delay = net::logind::shutdown_delay::begin(request, std::move(on_shutdown));
    if (delay) return std::make_unique<logind_hold>(std::move(*delay));
    spdlog::warn("kubelet: pods_end_with_the_machine why=\"{}\"", delay.error());
    return nullptr;
  };
}

/// Sets up eviction and image garbage collection, and gives this process the kubelet's OOM score.
void protect_node(kubelet_config& node, const process_config& host) {
  using policies::node::signal;
  auto& eviction = node.eviction;
  auto& facts = node.facts;
  eviction.thresholds =
      policies::node::parse_thresholds(host.options.get<kubelet_options>().eviction_hard).value_or(eviction.thresholds);
  save_image_reserve(host.data_dir, host.options.get<kubelet_options>().eviction_hard);
  eviction.pinned_images = [data_dir = host.data_dir] { return imported_images(data_dir); };
  eviction.images_low = std::min(eviction.images_low, eviction.images_high);
  for (const auto& threshold : eviction.thresholds) {
    if (threshold.what == signal::memory) facts.eviction_memory_bytes = threshold.of(facts.memory_bytes);
    if (threshold.what == signal::disk) facts.eviction_storage_bytes = threshold.of(facts.storage_bytes);
  }
  // This needs CAP_SYS_RESOURCE, whose absence the runtime reports. Containers get their own scores.
  if (const auto done = runtime::files::put("/proc/self/oom_score_adj", "-999"); !done)
    spdlog::info("kubelet: oom_score_unchanged error={:?}", done.error());
}

/// Only some add-ons need the process, so the node also runs without it.
net::process::fd start_marker(const process_config& host) {
  auto started = start_marker_process(host.run_dir);
  if (started) return std::move(*started);
  spdlog::warn("kubelet: marker_process_not_started error={:?}", started.error());
  return {};
}

std::string pods_dir_of(const process_config& host) { return host.data_dir + "/pods"; }
std::string logs_dir_of(const process_config& host) { return host.data_dir + "/logs/pods"; }

kubelet_config real_kubelet_config(const node_inputs& inputs) {
  const auto& host = inputs.host;
  const auto& options = host.options.get<kubelet_options>();
  auto config = host.options.get<kubelet_config>();
  const bool limited_swap = config.facts.limited_swap;
  config.facts = machine_facts(host.data_dir);
  config.facts.limited_swap = limited_swap;
  identify_node(config.facts, inputs, host.node_name, host.pod_cidrs());
  if (host.kubelet_port != 0) config.facts.port = host.kubelet_port;
  config.dns.servers = {host.dns_address};
  config.dns.domain = host.domain;
  const bool serves_dns =
      host.runs(policies::cluster::component::dns) && host.runs(policies::cluster::component::proxy);
  config.host_dns = [cluster_dns = serves_dns ? host.dns_address : ""](corev1::pod pod) {
    using policies::node::parse_resolv_conf;
    return policies::node::host_resolver_for(pod, {parse_resolv_conf(text_of_file(resolver_files().usual)),
                                                   parse_resolv_conf(resolv_conf_for_pods()), cluster_dns});
  };
  config.pods_dir = pods_dir_of(host);
  if (const auto claimed = standard_directory(host.data_dir).claim(); !claimed) {
    config.private_directory_notice = fmt::format("This node keeps its kubelet files in {}, not in {}: {}",
                                                  host.data_dir, standard_directory_path, claimed.error());
    spdlog::info("kubelet: {}", config.private_directory_notice);
  }
  config.logs_dir = logs_dir_of(host);
  config.node_logs_dir = "/var/log";
  config.pods_api_dir = standard_directory(host.data_dir).socket_directory("pods-api");
  config.seccomp_dir = host.data_dir + "/seccomp";
  config.seccomp_default = host.options.get<policies::hardening>().is_enabled();
  config.abilities.kernel = config.facts.kernel;
  config.abilities.unsafe_sysctls =
      policies::node::sysctl_patterns(options.unsafe_sysctls).value_or(std::vector<std::string>{});
  config.abilities.app_armor = runtime::has_app_armor();
  config.abilities.own_tcp_ports = inputs.own_tcp_ports;
  auto& udp_ports = policies::services::cluster_udp_ports;
  config.abilities.own_udp_ports.assign(udp_ports.begin(), udp_ports.end());
  if (!host.uses_wireguard()) std::erase(config.abilities.own_udp_ports, policies::services::wireguard_port);
  if (host.disables(policies::cluster::component::network)) {
    std::erase(config.abilities.own_udp_ports, policies::network::overlay_port_default);
    // The node should become Ready soon after its CNI configuration appears.
    config.status_interval = std::chrono::seconds(2);
  }
  config.node_hosts = text_of_file("/etc/hosts");
  config.machine = [data = host.data_dir] { return machine_usage(data); };
  config.stats_interval = std::chrono::seconds(15);
  inputs.describe_runtime(config);
  protect_node(config, host);
  configure_shutdown(config.shutdown, options);
  config.pulls.registries.data_dir = host.data_dir;
  config.recorder = *inputs.recorder;
  config.hooks = inputs.directory;
  // A pod that starts within this time is reported once, as running.
  config.settle = std::chrono::milliseconds(150);
  return config;
}

any_actor spawn_volume_plugins(caf::actor_system& system, const node_inputs& inputs, node_helpers& helpers,
                               const devices::pod_resources_config& managers) {
  csi::drivers_config csi_config{.node = inputs.host.node_name, .home = inputs.host.data_dir};
  if (inputs.recorder) csi_config.recorder = *inputs.recorder;
  csi_config.others = [claims = managers.claims, plugins = managers.devices](const std::string& socket, bool exists) {
    actors::notify(claims, offer_atom::value, socket, exists);
    actors::notify(plugins, offer_atom::value, socket, exists);
  };
  mounts::mounter_config mount_config{.node = inputs.host.node_name, .home = inputs.host.data_dir};
  if (const auto* path = std::getenv("PATH")) mount_config.path = path;
  const auto drivers = system.spawn(csi::drivers, inputs.env, inputs.directory, std::move(csi_config));
  const auto mounter = system.spawn(mounts::mounter, inputs.env, inputs.directory, std::move(mount_config));
  helpers.drivers = system.spawn(volume_plugins, drivers, mounter);
  return exit_together(helpers.drivers, {drivers, mounter});
}

supervisor::child_spec real_node(const node_inputs_ptr& inputs) {
  const auto& env = inputs->env;
  const auto& name = inputs->host.node_name;
  const auto& data_dir = inputs->host.data_dir;
  const auto helpers = std::make_shared<node_helpers>();
  const auto reported = std::make_shared<devices::pod_resources_config>(
      name, standard_directory(data_dir).socket_directory("pod-resources"));
  child_list all;
  const auto add = [&all](std::string child, std::function<any_actor(caf::actor_system&)> make) {
    all.push_back(helper_child(std::move(child), std::move(make)));
  };
  add("runtime",
      [=](caf::actor_system& system) { return exit_together(helpers->runtime = inputs->spawn_runtime(system)); });
  all.back().restart.delay_max = std::chrono::seconds(5); // The runtime of a host may start after its node.
  add("prober", [=](caf::actor_system& system) { return helpers->prober = spawn_socket_prober(system, env); });
  add("disk", [=](caf::actor_system& system) {
    return helpers->disk =
               spawn_blocking(system, *env, disk, env, pods_dir_of(inputs->host), logs_dir_of(inputs->host));
  });
  add("volumes", [=](caf::actor_system& system) {
    return helpers->directories = system.spawn(directory_volumes, env, data_dir + "/volumes");
  });
  // "drivers" finds the sockets for these two, so it must restart with them.
  add("devices", [=](caf::actor_system& system) {
    const devices::devices_config config{.home = standard_directory(data_dir).socket_directory("device-plugins")};
    return helpers->devices = reported->devices = devices::spawn_manager(system, env, config);
  });
  add("resource_claims", [=](caf::actor_system& system) {
    const devices::claims_config config{name, data_dir + "/dra"};
    return helpers->resource_claims = reported->claims =
               system.spawn(devices::resource_claims, env, inputs->directory, config);
  });
  add("drivers", [=](caf::actor_system& system) { return spawn_volume_plugins(system, *inputs, *helpers, *reported); });
  add("sources",
      [=](caf::actor_system& system) { return helpers->sources = system.spawn(sources, inputs->directory); });
  add("pod_resources",
      [=](caf::actor_system& system) { return devices::spawn_pod_resources(system, inputs->directory, *reported); });
  const manifests_config static_pods{.path = inputs->host.options.get<kubelet_options>().pod_manifest_path,
                                     .node = name};
  if (!static_pods.path.empty())
    add("manifests", [=](caf::actor_system& system) {
      return helpers->manifests = spawn_blocking(system, *env, manifests, static_pods);
    });
  const auto configure = [inputs, marker = std::make_shared<net::process::fd>()] {
    auto config = real_kubelet_config(*inputs);
    // If another kubelet has the standard directory, its add-ons must not find this node.
    if (config.private_directory_notice.empty()) *marker = start_marker(inputs->host);
    return config;
  };
  return node_of(*inputs, name, helpers, std::move(all), configure);
}

} // namespace

supervisor::child_spec node_of(const kubelet_parts& parts, const std::string& name,
                               const std::shared_ptr<node_helpers>& helpers, child_list make_helpers,
                               const std::function<kubelet_config()>& configure) {
  const auto spawn_kubelet = [=, env = parts.env, directory = parts.directory](caf::event_based_actor* parent) {
    auto config = configure();
    config.runtime = helpers->runtime;
    config.prober = helpers->prober;
    config.disk = helpers->disk;
    config.directories = helpers->directories;
    config.drivers = helpers->drivers;
    config.sources = helpers->sources;
    config.manifests = helpers->manifests;
    config.devices = helpers->devices;
    config.resource_claims = helpers->resource_claims;
    auto spawned = parent->spawn(kubelet, env, directory, std::move(config));
    directory::offer(directory, roles::kubelet_of(name), spawned);
    return spawned;
  };
  make_helpers.push_back({.name = "kubelet/" + name, .make = spawn_kubelet});
  const supervisor::supervisor_config all{
      .name = "node/" + name, .children = std::move(make_helpers), .scope = supervisor::restart_scope::rest};
  return supervisor::child_of(all.name, supervisor::supervisor, all);
}

child_list make_children(const process_config& host, const kubelet_parts& parts) {
  const auto inputs = std::make_shared<const node_inputs>(node_inputs{parts, host});
  child_list out;
  if (parts.spawn_runtime) {
    out.push_back(real_node(inputs));
    out.push_back({.name = "node_conditions", .make = [inputs](caf::event_based_actor* parent) {
                     return events::spawn_node_conditions(*parent, inputs->directory, inputs->host.node_name,
                                                          [env = inputs->env] { return env->now(); });
                   }});
  } else if (host.worker) {
    out.push_back(hollow_node(inputs, host.node_name, host.pod_cidrs(), 1));
  }
  const auto count = host.options.get<kubelet_options>().hollow_nodes;
  for (std::uint32_t i = 0; i < count; ++i)
    out.push_back(hollow_node(inputs, fmt::format("hollow-{:04}", i), simulated_pod_cidrs(host, i),
                              1 - static_cast<double>(i) / count));
  return out;
}

} // namespace troupe::actors::kubelet
