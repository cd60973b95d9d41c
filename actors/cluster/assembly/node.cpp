#include "actors/cluster/assembly/node.hpp"
#include "actors/cluster/assembly/cloud_parts.hpp"
#include "actors/cluster/assembly/machine_shutdown.hpp"
#include "actors/cluster/assembly/node_resources.hpp"
#include "actors/cluster/assembly/runtime.hpp"
#include "actors/cluster/assembly/traffic.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "actors/kubelet/devices/claims.hpp"
#include "actors/kubelet/devices/pod_resources.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/mounts/mounter.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/kubelet/volumes/volume_plugins.hpp"
#include "actors/proxy/network/machine.hpp"
#include "actors/proxy/network/routes.hpp"
#include "actors/proxy/network_policy/enforcer.hpp"
#include "actors/proxy/network_policy/kernel.hpp"
#include "actors/proxy/wireguard/mesh_actor.hpp"
#include "actors/runtime/hollow/hollow.hpp"
#include "policies/api/release.hpp"
#include "policies/api/services/reserved_addresses.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/kubelet/pod/sysctl.hpp"
#include "policies/text/strings.hpp"
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <cstdlib>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

using supervisor::child_spec;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// The Kubernetes release whose kubelet it stands for, with the program's own as build metadata.
std::string kubelet_version(const cluster_config& c) {
  return c.version.empty() ? TROUPE_KUBERNETES_VERSION : TROUPE_KUBERNETES_VERSION "+troupe-" + c.version;
}

/// When the one ends, the other does, for the same reason.
void tie(const caf::actor& one, const caf::actor& other) {
  one->attach_functor([other = caf::actor_cast<caf::actor_addr>(other)](const caf::error& why) {
    auto reason = why ? why : caf::make_error(caf::exit_reason::user_shutdown);
    if (auto a = caf::actor_cast<caf::actor>(other)) actors::notify(a, caf::exit_msg{a.address(), std::move(reason)});
  });
}

/// The three of a runtime live and die together; the first stands for all.
caf::actor bound(const runtime::handles& h) {
  auto first = caf::actor_cast<caf::actor>(h.pods);
  if (!first) return first;
  for (auto& other : {caf::actor_cast<caf::actor>(h.images), caf::actor_cast<caf::actor>(h.sessions)}) {
    tie(first, other);
    tie(other, first);
  }
  return first;
}

child_spec helper(std::string name, std::function<caf::actor(caf::actor_system&)> make) {
  return {.name = std::move(name), .make = [make](caf::event_based_actor* parent) { return make(parent->system()); }};
}

/// The runtime of a host may start after its node.
child_spec patient(child_spec spec) {
  spec.restart.delay_max = seconds(5);
  return spec;
}

/// The flags were validated when they were parsed.
void apply_node_options(policies::node::node_facts& facts, const node_options& options) {
  namespace node = policies::node;
  if (auto labels = node::parse_node_labels(options.labels.value_or(""))) facts.labels.merge(*labels);
  for (auto& taint : node::list_items(options.taints.value_or(""))) facts.taints.push_back(std::move(taint));
  facts.external_ip = options.external_ip;
  facts.pods_max = options.max_pods.value_or(facts.pods_max);
  const auto reserved = node::parse_reserved(options.all_reserved()).value_or(node::reserved_resources{});
  facts.reserved_milli_cpu = reserved.milli_cpu;
  facts.reserved_memory_bytes = reserved.memory_bytes;
  facts.reserved_storage_bytes = reserved.storage_bytes;
}

std::vector<std::string> node_addresses(const cluster_config& c) {
  if (c.secondary_node_ip.empty()) return {c.node_ip};
  return {c.node_ip, c.secondary_node_ip};
}

kubelet::kubelet_config hollow_config(const cluster_config& c, const std::string& name, const std::string& pod_cidr) {
  kubelet::kubelet_config k;
  k.facts.name = name;
  k.facts.addresses = node_addresses(c);
  k.facts.milli_cpu = 32'000;
  k.facts.memory_bytes = std::int64_t(256) << 30;
  k.facts.storage_bytes = std::int64_t(1) << 40;
  k.facts.kernel = "hollow";
  k.facts.os_image = "hollow";
  k.facts.runtime = "hollow://1";
  k.facts.version = kubelet_version(c);
  k.facts.pod_cidr = pod_cidr;
  k.facts.taints = cloud_taints(c);
  k.facts.labels["troupe.dev/hollow"] = "true";
  if (name == c.node_name) apply_node_options(k.facts, c.options);
  k.dns.domain = c.domain;
  k.offline_autonomy = c.offline_autonomy;
  // No recorder: three events a pod would be most of a simulation's writes. Thousands of leases every ten seconds would
  // be the whole load of an idle simulation.
  k.lease_interval = seconds(20);
  k.status_interval = seconds(60);
  k.settle = seconds(5);
  return k;
}

/// Simulated pods use the shared range of RFC 6598 and the benchmarking range of RFC 5180, which no real node uses.
std::string simulated_pod_cidrs(const cluster_config& c, std::uint32_t node) {
  std::vector<std::string> out;
  for (const auto family : policies::services::families_in(c.cluster_cidr))
    out.push_back(to_text(policies::network::node_cidr(
        policies::network::parse_subnets(family == text::ip_family::ipv6 ? "2001:2::/48" : "100.64.0.0/10").at(0),
        node)));
  return text::join(out, ",");
}

/// There may be thousands of these, so they share their configuration.
child_spec hollow_node(const std::shared_ptr<const cluster_config>& c, const node_parts& p, const std::string& name,
                       const std::string& pod_cidr, double first_interval_share = 1) {
  runtime::hollow_config h;
  h.node = name;
  h.pod_cidr = pod_cidr;
  // As long as an obedient program needs. `kubectl delete` waits for ever if a pod is another one before it has looked.
  h.stop_delay = caf::timespan{milliseconds(200)};
  h.told = p.hollow_pods;
  h.start_delay = caf::timespan{milliseconds(c->hollow_delay_ms)};
  auto helpers = std::make_shared<node_helpers>();
  return node_of(p, name, helpers,
                 {helper("runtime", [=, env = p.env](caf::actor_system& system) {
                    return bound(helpers->runtime = runtime::spawn_hollow(system, env, h));
                  }),
                  helper("prober", [helpers, volumes = p.hollow_volumes](caf::actor_system& system) {
                    if (volumes) helpers->directories = system.spawn(kubelet::hollow_volumes, volumes);
                    return caf::actor_cast<caf::actor>(helpers->prober = kubelet::spawn_hollow_prober(system));
                  })},
                 [=] {
                   auto k = hollow_config(*c, name, pod_cidr);
                   k.first_interval_share = first_interval_share;
                   return k;
                 });
}

std::string pods_dir_of(const cluster_config& c) { return c.data_dir + "/pods"; }
std::string logs_dir_of(const cluster_config& c) { return c.data_dir + "/logs/pods"; }

kubelet::kubelet_config real_config(const cluster_config& c, const node_parts& p) {
  kubelet::kubelet_config k;
  k.facts = kubelet::machine_facts(c.data_dir);
  k.facts.name = c.node_name;
  k.facts.addresses = node_addresses(c);
  auto runtime = name_of_runtime(c);
  k.facts.runtime = runtime.full;
  k.runtime_name = runtime.name;
  k.facts.handlers = runtime.handlers;
  k.facts.groups_policy = runtime.groups_policy;
  if (c.kubelet_port != 0) k.facts.port = c.kubelet_port;
  k.facts.version = kubelet_version(c);
  k.facts.pod_cidr = c.pod_cidrs();
  k.facts.taints = cloud_taints(c);
  k.facts.limited_swap = c.limited_swap;
  k.offline_autonomy = c.offline_autonomy;
  apply_node_options(k.facts, c.options);
  k.dns.servers = {c.dns_address};
  k.dns.domain = c.domain;
  k.host_dns = [] { return policies::node::parse_resolv_conf(kubelet::host_resolv_conf()); };
  k.pods_dir = pods_dir_of(c);
  if (const auto claimed = kubelet::standard_directory(c.data_dir).claim(); !claimed) {
    k.private_directory_notice = fmt::format("This node keeps its kubelet files in {}, not in {}: {}", c.data_dir,
                                             kubelet::standard_directory_path, claimed.error());
    spdlog::info("kubelet: {}", k.private_directory_notice);
  }
  k.logs_dir = logs_dir_of(c);
  k.node_logs_dir = "/var/log";
  k.seccomp_dir = c.data_dir + "/seccomp";
  k.abilities = {k.facts.kernel, policies::node::sysctl_patterns(c.unsafe_sysctls).value_or(std::vector<std::string>{}),
                 runtime::has_app_armor(),
                 std::ranges::any_of(runtime.handlers, [](auto& h) { return h.name.empty() && h.user_namespaces; })};
  k.abilities.groups_policy = runtime.groups_policy;
  k.abilities.own_tcp_ports = own_tcp_ports(c);
  auto& udp_ports = policies::services::cluster_udp_ports;
  k.abilities.own_udp_ports.assign(udp_ports.begin(), udp_ports.end());
  if (!c.uses_wireguard()) std::erase(k.abilities.own_udp_ports, policies::services::wireguard_port);
  if (c.disables(component::network)) {
    std::erase(k.abilities.own_udp_ports, policies::network::overlay_port_default);
    k.status_interval = seconds(2); // The node should become Ready soon after its CNI configuration appears.
  }
  k.node_hosts = kubelet::text_of_file("/etc/hosts");
  k.machine = [data = c.data_dir] { return kubelet::machine_usage(data); };
  k.stats_interval = seconds(15);
  protect_node(c, k);
  k.shutdown = shutdown_of(c);
  k.pulls.registries = {c.data_dir, c.credential_providers_file, c.credential_providers_dir};
  k.pulls.pulls_max = c.image_pulls_max;
  k.recorder = *p.recorder;
  // A pod that starts within this time is reported once, as running.
  k.settle = milliseconds(150);
  return k;
}

/// Both plugins end with the one that stands for them.
caf::actor spawn_volume_plugins(caf::actor_system& system, const cluster_config& c, const node_parts& p,
                                const std::shared_ptr<node_helpers>& helpers) {
  csi::drivers_config d{.node = c.node_name, .home = c.data_dir};
  if (p.recorder) d.recorder = *p.recorder;
  d.others = [claims = helpers->resource_claims, plugins = helpers->devices](const std::string& socket, bool there) {
    for (const auto& to : {caf::actor_cast<caf::actor>(claims), caf::actor_cast<caf::actor>(plugins)})
      actors::notify(to, offer_atom::value, socket, there);
  };
  mounts::mounter_config m{.node = c.node_name, .home = c.data_dir};
  if (auto* path = std::getenv("PATH")) m.path = path;
  auto drivers = system.spawn(csi::drivers, p.env, p.directory, std::move(d));
  auto host = system.spawn(mounts::mounter, p.env, p.directory, std::move(m));
  helpers->drivers = system.spawn(kubelet::volume_plugins, drivers, host);
  auto both = caf::actor_cast<caf::actor>(helpers->drivers);
  for (auto& each : {caf::actor_cast<caf::actor>(drivers), caf::actor_cast<caf::actor>(host)}) {
    tie(both, each);
    tie(each, both);
  }
  return both;
}

child_spec real_node(const cluster_config& c, const node_parts& p) {
  auto helpers = std::make_shared<node_helpers>();
  auto reported = std::make_shared<devices::pod_resources_config>(c.node_name, c.data_dir + "/pod-resources");
  std::vector<child_spec> all{patient(helper("runtime", [=, env = p.env](caf::actor_system& system) {
                    return bound(helpers->runtime = spawn_runtime(system, env, c));
                  })),
                  helper("prober", [=, env = p.env](caf::actor_system& system) {
                    return caf::actor_cast<caf::actor>(helpers->prober = kubelet::spawn_socket_prober(system, env));
                  }),
                  helper("disk", [=, env = p.env](caf::actor_system& system) {
                    helpers->disk = spawn_blocking(system, *env, kubelet::disk, env, pods_dir_of(c), logs_dir_of(c));
                    return caf::actor_cast<caf::actor>(helpers->disk);
                  }),
                  helper("volumes", [=, env = p.env](caf::actor_system& system) {
                    helpers->directories = system.spawn(kubelet::directory_volumes, env, c.data_dir + "/volumes");
                    return caf::actor_cast<caf::actor>(helpers->directories);
                  }),
                  // "drivers" finds the sockets for these two, so it must restart with them.
                  helper("devices", [=, env = p.env](caf::actor_system& system) {
                    devices::devices_config d{.home = c.data_dir + "/device-plugins"};
                    helpers->devices = reported->devices = spawn_blocking(system, *env, devices::devices, env, d);
                    return caf::actor_cast<caf::actor>(helpers->devices);
                  }),
                  helper("resource_claims", [=](caf::actor_system& system) {
                    reported->claims = system.spawn(devices::resource_claims, p.env, p.directory,
                                                    devices::claims_config{c.node_name, c.data_dir + "/dra"});
                    helpers->resource_claims = reported->claims;
                    return caf::actor_cast<caf::actor>(helpers->resource_claims);
                  }),
                  helper("drivers",
                         [=](caf::actor_system& system) { return spawn_volume_plugins(system, c, p, helpers); }),
                  helper("sources", [=, directory = p.directory](caf::actor_system& system) {
                    return caf::actor_cast<caf::actor>(helpers->sources = system.spawn(kubelet::sources, directory));
                  })};
  all.push_back(helper("pod_resources", [=, directory = p.directory](caf::actor_system& system) {
    return devices::spawn_pod_resources(system, directory, *reported);
  }));
  if (!c.pod_manifest_path.empty())
    all.push_back(helper("manifests", [=, env = p.env](caf::actor_system& system) {
      kubelet::manifests_config m{.path = c.pod_manifest_path, .node = c.node_name};
      helpers->manifests = spawn_blocking(system, *env, kubelet::manifests, std::move(m));
      return caf::actor_cast<caf::actor>(helpers->manifests);
    }));
  return node_of(p, c.node_name, helpers, std::move(all), [=] { return real_config(c, p); });
}

child_spec routes_of(const cluster_config& c, const node_parts& p) {
  network::routes_config r;
  r.instance = c.instance;
  r.cluster_id = c.cluster_id;
  r.node_name = c.node_name;
  r.node_ip = c.node_ips();
  r.pod_cidr = c.pod_cidrs();
  r.cluster_cidr = c.cluster_cidr;
  r.service_cidr = c.service_cidr;
  r.external_network = c.disables(component::network);
  r.wireguard = c.uses_wireguard();
  if (c.runs(component::apiserver)) r.api_port = c.api_port;
  return {.name = "routes", .make = [p, r](caf::event_based_actor* parent) {
            return network::spawn_routes(*parent, p.env, p.directory, r);
          }};
}

child_spec wireguard_of(const cluster_config& c, const node_parts& p) {
  const wireguard::device_config device{c.instance, c.node_ip, c.data_dir + "/pki/wireguard.key",
                                        policies::network::parse_subnets(c.pod_cidrs()),
                                        policies::network::parse_subnets(c.cluster_cidr)};
  return {.name = "wireguard", .make = [c, p, device](caf::event_based_actor* parent) {
            return wireguard::spawn_mesh(*parent, p.directory, c.node_id, c.node_name,
                                         wireguard::spawn_device(*parent, *p.env, device), c.cluster_cidr);
          }};
}

child_spec network_policies_of(const cluster_config& c, const node_parts& p) {
  net::policy_table::table_config table{c.instance, net::cni::bridge_name(c.instance), c.pod_cidrs(), c.dns_address};
  table.cluster_cidr = c.cluster_cidr;
  table.families = policies::services::families_in(c.cluster_cidr);
  if (c.disables(component::network)) {
    table.bridge = "cni0";  // The default of Flannel and of the bridge plugin
    table.pod_cidr.clear(); // A plugin with its own IPAM may use these addresses on other nodes.
  }
  return {.name = "network_policy", .make = [c, p, table](caf::event_based_actor* parent) {
            auto kernel = network_policy::real_kernel(p.env, table);
            return network_policy::spawn_enforcer(*parent, p.directory, {c.node_name, kernel});
          }};
}

child_spec node_conditions_of(const cluster_config& c, const node_parts& p) {
  return {.name = events::node_conditions_role, .make = [name = c.node_name, p](caf::event_based_actor* parent) {
            return events::spawn_node_conditions(*parent, p.directory, name, [env = p.env] { return env->now(); });
          }};
}

} // namespace

void node_services::own(caf::actor a) {
  std::lock_guard guard(mutex_);
  all_.push_back(std::move(a));
}

void node_services::stop() {
  std::lock_guard guard(mutex_);
  for (auto& a : all_) caf::anon_send_exit(a, caf::exit_reason::user_shutdown);
  all_.clear();
}

child_spec node_of(const node_parts& p, const std::string& name, std::shared_ptr<node_helpers> helpers,
                   std::vector<child_spec> make_helpers, std::function<kubelet::kubelet_config()> configure) {
  supervisor::supervisor_config all{.name = "node/" + name, .children = std::move(make_helpers),
                                    .scope = supervisor::restart_scope::rest};
  all.children.push_back(
      {.name = "kubelet/" + name, .make = [=, env = p.env, directory = p.directory](caf::event_based_actor* parent) {
         auto k = configure();
         k.runtime = helpers->runtime;
         k.prober = helpers->prober;
         k.disk = helpers->disk;
         k.directories = helpers->directories;
         k.drivers = helpers->drivers;
         k.sources = helpers->sources;
         k.manifests = helpers->manifests;
         k.devices = helpers->devices;
         k.resource_claims = helpers->resource_claims;
         auto made = parent->spawn(kubelet::kubelet, env, directory, std::move(k));
         parent->send(directory, offer_atom::value, "kubelet/" + name, caf::actor_cast<caf::strong_actor_ptr>(made));
         return caf::actor_cast<caf::actor>(made);
       }});
  return supervisor::child_of(all.name, supervisor::supervisor, all);
}

std::vector<child_spec> nodes(const cluster_config& c, const node_parts& p) {
  std::vector<child_spec> out;
  if (runs_containers(c)) {
    out.push_back(routes_of(c, p)); // Pods are told what packets the way to other nodes takes.
    if (c.uses_wireguard()) out.push_back(wireguard_of(c, p));
    out.push_back(network_policies_of(c, p));
    out.push_back(real_node(c, p));
    out.push_back(node_conditions_of(c, p));
  }
  const auto config = std::make_shared<const cluster_config>(c);
  if (c.worker && c.runtime == runtime_kind::hollow) out.push_back(hollow_node(config, p, c.node_name, c.pod_cidrs()));
  for (std::uint32_t i = 0; i < c.hollow_nodes; ++i)
    out.push_back(hollow_node(config, p, fmt::format("hollow-{:04}", i), simulated_pod_cidrs(c, i),
                              1 - static_cast<double>(i) / c.hollow_nodes));
  return out;
}

} // namespace troupe::actors::cluster
