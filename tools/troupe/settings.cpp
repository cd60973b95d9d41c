#include "tools/troupe/settings.hpp"
#include "policies/apiserver/admission/node_restriction.hpp"
#include "policies/cloud_controller/load_balancer/address_book.hpp"
#include "policies/cloud_controller/protocol.hpp"
#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "policies/kubelet/node/pressure.hpp"
#include "policies/kubelet/pod/sysctl.hpp"
#include "policies/runtime/interface/handler.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/command_line.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/network_flags.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::tools {

namespace {

using actors::cluster::cluster_config;

CLI::Option* add_duration(const flag_group& group, const std::string& flag, std::uint64_t& ms, bool allow_zero,
                          const std::string& help) {
  const auto parse = [](const std::string& text) {
    return policies::chaos::read_duration(text == "0" ? "0s" : text);
  };
  return group
      .add_function<std::string>(
          flag, "DURATION", [&ms, parse](const std::string& text) { ms = parse(text).value_or(ms); }, help)
      ->check([=](const std::string& text) {
        const auto parsed = parse(text);
        return parsed && (allow_zero || *parsed > 0) ? std::string() : text + " is not a duration such as 90s";
      })
      ->default_str(ms == 0 ? "0" : policies::chaos::duration_text(ms));
}

/// A flag that can be repeated and takes comma-separated items. `validate` gets all items as one list.
void add_list(const flag_group& group, const std::string& flag, const std::string& value,
              std::optional<std::string>& to, const std::function<std::string(const std::string&)>& validate,
              const std::string& help) {
  const auto store = [&to, flag, validate](const std::vector<std::string>& items) {
    to = fmt::format("{}", fmt::join(items, ","));
    if (auto error = validate(*to); !error.empty()) throw CLI::ValidationError(flag, error);
  };
  group.add_function<std::vector<std::string>>(flag, value, store, help);
}

std::string normalize_runtime(std::string& text) {
  if (text.starts_with(std::string(actors::cluster::runtime_scheme) + "/")) return {};
  auto word = CLI::detail::to_lower(text);
  if (word != "embedded" && word != "hollow")
    return fmt::format("{} is not embedded, hollow, or a CRI socket such as unix:///run/containerd/containerd.sock",
                       text);
  text = std::move(word);
  return {};
}

std::string tls_sans_error(const std::string& list) {
  namespace validation = policies::validation;
  for (const auto& name : policies::node::list_items(CLI::detail::to_lower(list)))
    if (!validation::parse_ip(name) && !validation::is_dns_subdomain(name).empty() &&
        !validation::is_wildcard_subdomain(name).empty())
      return fmt::format("\"{}\" is not a DNS name or an IP address", name);
  return {};
}

std::string node_labels_error(const std::string& list) {
  const auto labels = policies::node::parse_node_labels(list);
  if (!labels) return labels.error();
  for (const auto& [key, value] : *labels)
    if (policies::admission::is_restricted_node_label(key))
      return fmt::format("a node may not set {0} on itself; run 'kubectl label node NAME {0}={1}' instead", key, value);
  return {};
}

void declare_common_flags(CLI::App& app, start_settings& s) {
  const flag_group group(app, "Options");
  s.cluster.data_dir = default_data_dir();
  app.add_flag("--detach", s.detach, "Run in the background and return when the node is ready");
  group.add_with_default("--data-dir", "DIR", s.cluster.data_dir, "Directory for the node's state, images and volumes");
  group.add("--config", "FILE", s.config_file, "YAML file that maps flag names to values");
  group.add("--kubeconfig", "FILE", s.kubeconfig,
            "Kubeconfig to merge the admin context into, in addition to <data-dir>/kubeconfig");
  group
      .add("--node-name", "NAME", s.cluster.node_name,
           "Name of the node, fixed at the first start (default: the hostname)")
      ->transform([](const std::string& name) { return CLI::detail::to_lower(name); });
  declare_node_ip(group, s.cluster);
  group
      .add("--runtime", "RUNTIME", s.runtime,
           "Container runtime: embedded, unix://SOCKET for containerd or CRI-O, or hollow to simulate pods")
      ->transform(CLI::Validator(normalize_runtime, ""))
      ->capture_default_str();
  declare_log_level(app, s.log_level)->envname("TROUPE_LOG_LEVEL");
  app.add_option("--ready-fd", s.ready_fd)->configurable(false)->group("");
}

void declare_join_flags(CLI::App& app, start_settings& s) {
  const flag_group group(app, "Joining a cluster (first start only)");
  auto* join = group.add("--join", "TOKEN", s.join,
                         "Join token from 'troupe token create', or - to read it from standard input");
  group.add("--join-file", "FILE", s.join_file, "File that contains the join token; it must not be world-readable")
      ->excludes(join);
  group.add_with_default("--roles", "ROLES", s.roles,
                         "Roles of the node: worker, control-plane, or control-plane,worker");
  group.add_switch("--discover", s.discover,
                   "Find the cluster on the LAN with the discovery secret and join as a worker");
  group.add_with_default("--discover-seconds", "SECONDS", s.discover_s, "How long to search for the cluster",
                         CLI::Range(1, 86'400));
}

void declare_component_flags(CLI::App& app, start_settings& s) {
  namespace cluster = policies::cluster;
  const flag_group group(app, "Components");
  const auto add = [&](const std::string& flag, std::optional<cluster::component_set>& to,
                       cluster::component_set allowed, const std::string& help) {
    const auto store = [&to, flag, allowed](const std::vector<std::string>& items) {
      const auto parsed = cluster::parse_components(fmt::format("{}", fmt::join(items, ",")), allowed);
      if (!parsed) throw CLI::ValidationError(flag, parsed.error());
      to = *parsed;
    };
    group.add_function<std::vector<std::string>>(flag, "LIST", store, help);
  };
  add("--components", s.components, cluster::placeable_components,
      "Components or roles to run, instead of --roles: store, apiserver, scheduler, controller-manager, "
      "cloud-controller, metrics, dns, kubelet, proxy, ingress. After the first start, use 'troupe component'");
  add("--disable", s.disabled, cluster::replaceable_components,
      "Components to leave to a replacement: scheduler, metrics, dns, proxy, ingress, network, load-balancer, "
      "local-storage. On a control-plane node it applies to the cluster. Saved for later starts; \"\" clears it");
}

void declare_saved_flags(CLI::App& app, actors::cluster::node_options& c) {
  constexpr int pod_addresses = 253; // A node's /24 without the network, gateway and broadcast addresses.
  const flag_group group(app, "Node (saved for later starts; pass \"\" to clear a list)");
  add_list(group, "--tls-san", "NAME", c.tls_sans, tls_sans_error,
           "Additional DNS name or IP address for this node's API server certificate");
  add_list(group, "--node-external-ip", "IP", c.external_ip, unicast_address_error,
           "Public IP address of the node, which the Node reports as ExternalIP and WireGuard peers connect to");
  add_list(group, "--node-label", "KEY=VALUE", c.labels, node_labels_error, "Label to add to the node");
  add_list(group, "--node-taint", "TAINT", c.taints, accepted_by(policies::node::parse_node_taints),
           "Taint to register the node with, as KEY=VALUE:EFFECT; use 'kubectl taint' for later changes");
  group.add("--max-pods", "COUNT", c.max_pods, "Maximum number of pods on the node, at most 253 (default: 110)")
      ->check(CLI::Range(1, pod_addresses));
  add_list(group, "--system-reserved", "RESOURCE=AMOUNT", c.system_reserved,
           accepted_by(policies::node::parse_reserved),
           "Resources to reserve for the operating system, such as cpu=500m,memory=1Gi,ephemeral-storage=5Gi");
  add_list(group, "--kube-reserved", "RESOURCE=AMOUNT", c.kube_reserved, accepted_by(policies::node::parse_reserved),
           "Resources to reserve for Troupe and the container runtime");
}

void declare_listener_flags(CLI::App& app, start_settings& s) {
  const flag_group group(app, "Ports and connections");
  auto& c = s.cluster;
  group.add("--api-port", "PORT", c.api_port, "Port of the Kubernetes API; 0 picks a free port")
      ->each([&s](const std::string&) { s.api_port_given = true; })
      ->capture_default_str();
  group.add("--api-address", "IP", c.api_address, "Address that the Kubernetes API listens on")->capture_default_str();
  group.add("--api-vip", "IP", c.api_vip, "Unused IP address on the LAN that one healthy API server announces")
      ->transform(CLI::Validator(normalize_unicast_address, ""));
  group.add("--link-port", "PORT", s.link_port, "Port for traffic between nodes; 0 picks a free port (default: 6440)");
  group.add_with_default("--link-silence-ms", "MILLISECONDS", c.link_silence_ms,
                         "Timeout for a connection to an unresponsive node; increase it on lossy networks",
                         CLI::Range(1'500, 60'000));
  group.add_with_default("--ingress-http-port", "PORT", c.ingress_http_port, "HTTP port for Ingresses; 0 disables it");
  group.add_with_default("--ingress-https-port", "PORT", c.ingress_https_port,
                         "HTTPS port for Ingresses; 0 disables it");
  group.add("--etcd-listen", "ADDRESS", c.etcd_listen, "HOST:PORT to serve the etcd API on (default: disabled)");
  group.add("--discovery-secret-file", "FILE", s.discovery_secret_file,
            "File with the output of 'troupe token discovery-secret', which enables discovery on the LAN. "
            "Alternatively, put the secret in TROUPE_DISCOVERY_SECRET");
}

void declare_pod_flags(CLI::App& app, cluster_config& c) {
  const flag_group group(app, "Pods");
  group.add("--pod-manifest-path", "PATH", c.pod_manifest_path, "Directory or file with static pod manifests")
      ->transform([](const std::string& path) { return std::filesystem::absolute(path).lexically_normal().string(); });
  group
      .add("--cni-conf-dir", "DIR", c.cni_conf_dir,
           "Directory in which the embedded runtime publishes its network, or finds one with --disable network")
      ->transform([](const std::string& path) { return std::filesystem::absolute(path).lexically_normal().string(); })
      ->default_str("/etc/cni/net.d");
  group
      .add("--cni-bin-dir", "DIRS", c.cni_bin_dir,
           "Directories with the plugins of that configuration, separated by colons")
      ->default_str("/opt/cni/bin:/usr/lib/cni:/usr/libexec/cni")
      ->check([](const std::string& list) {
        const auto is_absolute = [](std::string_view path) { return path.starts_with('/'); };
        return std::string(std::ranges::all_of(text::split(list, ':'), is_absolute) ? "" : "use absolute paths");
      });
  group
      .add("--runtime-handlers", "LIST", c.runtime_handlers,
           "Additional RuntimeClass handlers of the embedded runtime, such as sysbox=/usr/bin/sysbox-runc. Each "
           "program must accept the commands of runc")
      ->check(accepted_by(policies::oci::parse_custom_handlers));
  group.add_switch("--offline-autonomy", c.offline_autonomy,
                   "Start all of a worker's pods after a reboot without the control plane, even those that may have "
                   "been rescheduled");
  group
      .add("--allowed-unsafe-sysctls", "LIST", c.unsafe_sysctls,
           "Unsafe sysctls that pods may set, such as kernel.msg*,net.core.somaxconn")
      ->check(accepted_by(policies::node::sysctl_patterns));
  group
      .add("--eviction-hard", "LIST", c.eviction_hard,
           "Thresholds at which the node evicts pods; none disables eviction")
      ->check(accepted_by(policies::node::parse_thresholds))
      ->capture_default_str();
  group
      .add_function<std::string>(
          "--swap-behavior", "MODE", [&c](const std::string& text) { c.limited_swap = text == "LimitedSwap"; },
          "NoSwap, or LimitedSwap to let Burstable pods use swap in proportion to their memory requests")
      ->transform(CLI::IsMember({"NoSwap", "LimitedSwap"}, CLI::ignore_case))
      ->default_str("NoSwap");
  add_duration(group, "--shutdown-grace-period", c.shutdown_grace_ms, true,
               "How long to delay a host shutdown while pods terminate (needs systemd); 0 disables the delay");
  add_duration(group, "--shutdown-grace-period-critical-pods", c.shutdown_grace_critical_ms, true,
               "Part of the shutdown grace period that is reserved for critical pods, which terminate last");
}

void declare_image_flags(CLI::App& app, cluster_config& c) {
  const flag_group group(app, "Images");
  group.add_with_default("--image-gc-high-threshold", "PERCENT", c.image_gc_high,
                         "Disk usage above which unused images are deleted; 100 disables image garbage collection",
                         CLI::Range(0, 100));
  group.add_with_default("--image-gc-low-threshold", "PERCENT", c.image_gc_low,
                         "Disk usage at which image garbage collection stops", CLI::Range(0, 100));
  group.add_with_default("--max-parallel-image-pulls", "COUNT", c.image_pulls_max,
                         "Maximum number of concurrent image pulls", CLI::Range(1, 100));
  group
      .add("--image-credential-provider-config", "FILE", c.credential_providers_file,
           "CredentialProviderConfig file that lists registry credential plugins")
      ->check(CLI::ExistingFile);
  group.add("--image-credential-provider-bin-dir", "DIR", c.credential_providers_dir,
            "Directory that contains the credential plugins");
}

/// The names and defaults are those of kube-controller-manager.
void declare_node_failure_flags(CLI::App& app, actors::cluster::node_loss_config& c) {
  const flag_group group(app, "Node failures (use the same values on all control-plane nodes)");
  add_duration(group, "--node-monitor-grace-period", c.monitor_grace_ms, false,
               "How long a node may be unresponsive before it is marked NotReady; use at least 20s");
  add_duration(group, "--node-startup-grace-period", c.startup_grace_ms, false,
               "How long a new node may be unresponsive before it is marked NotReady");
  group.add_with_default("--node-eviction-rate", "RATE", c.eviction_rate,
                         "Rate of pod eviction from failed nodes, in nodes per second per zone; 0 disables eviction",
                         CLI::NonNegativeNumber);
  group.add_with_default("--secondary-node-eviction-rate", "RATE", c.secondary_eviction_rate,
                         "Eviction rate in a large, unhealthy zone", CLI::NonNegativeNumber);
  group.add_with_default("--unhealthy-zone-threshold", "FRACTION", c.unhealthy_zone_threshold,
                         "Fraction of NotReady nodes at which a zone is unhealthy; at least 3 nodes must be NotReady",
                         CLI::Range(0.0, 1.0));
  group.add_with_default("--large-cluster-size-threshold", "COUNT", c.large_cluster_size_threshold,
                         "Number of nodes above which a zone is large; eviction stops in smaller unhealthy zones");
}

void declare_cloud_flags(CLI::App& app, actors::cluster::cloud_config& c) {
  namespace cloud = policies::cloud;
  const flag_group group(app, "Load balancers and clouds (use the same values on all control-plane nodes)");
  group
      .add("--load-balancer-pool", "LIST", c.pool,
           "Addresses for LoadBalancer Services, such as 192.168.1.240-192.168.1.250 (default: the node addresses)")
      ->check(accepted_by(policies::load_balancer::parse_pool));
  group
      .add("--cloud-provider", "PROVIDER", c.provider,
           "Cloud provider: builtin, none, the URL of a provider, or external for a cloud controller manager")
      ->check([](const std::string& text) {
        auto url = cloud::parse_provider_url(text);
        bool word = text == cloud::builtin_provider || text == cloud::no_provider || text == cloud::external_provider;
        return word || url ? std::string() : url.error();
      })
      ->capture_default_str();
  group
      .add("--cloud-provider-ca-file", "FILE", c.ca_file, "CA bundle to verify the provider (default: the system CAs)")
      ->check(CLI::ExistingFile);
  group.add("--cloud-provider-token-file", "FILE", c.token_file, "File with a bearer token for the provider")
      ->check(CLI::ExistingFile);
}

void declare_testing_flags(CLI::App& app, start_settings& s) {
  const flag_group group(app, "Testing");
  group.add("--hollow-nodes", "COUNT", s.cluster.hollow_nodes, "Number of simulated nodes to add")
      ->check(CLI::Range(0, 20000));
  group.add("--hollow-delay-ms", "MILLISECONDS", s.cluster.hollow_delay_ms, "How long a simulated pod takes to start");
  group.add_switch("--allow-chaos", s.allow_chaos,
                   "Allow 'troupe chaos inject' to disrupt this node; do not use in production");
}

/// The help lists the groups in this order.
void declare_start_flags(CLI::App& app, start_settings& s, bool can_join) {
  declare_common_flags(app, s);
  if (can_join) declare_join_flags(app, s);
  declare_component_flags(app, s);
  declare_network_flags(app, s.cluster.requested);
  declare_saved_flags(app, s.cluster.options);
  declare_listener_flags(app, s);
  declare_pod_flags(app, s.cluster);
  declare_image_flags(app, s.cluster);
  declare_node_failure_flags(app, s.cluster.node_loss);
  declare_cloud_flags(app, s.cluster.cloud);
  declare_testing_flags(app, s);
}

constexpr std::string_view precedence_help =
    "A flag overrides its TROUPE_* environment variable, which overrides the --config file.";

} // namespace

void declare_up(CLI::App& app, start_settings& s) {
  declare_start_flags(app, s, false);
  app.footer(fmt::format(R"({}

Examples:
  # Start a cluster in the background and add it to your kubeconfig
  troupe up --detach --kubeconfig ~/.kube/config
  # Choose the networks, and reach the API through a DNS name
  troupe up --cluster-cidr 10.42.0.0/16 --service-cidr 10.43.0.0/16 --tls-san k8s.example.com
  # Give pods and Services both IPv4 and IPv6 addresses
  troupe up --cluster-cidr 10.42.0.0/16,fd00:42::/56 --service-cidr 10.43.0.0/16,fd00:43::/112
  # Start a second cluster on the same machine
  troupe up --detach --data-dir /var/lib/troupe-test --api-port 0
  # Leave Services and DNS to kube-proxy and CoreDNS
  troupe up --disable proxy,dns
  # Run containers with containerd
  troupe up --runtime unix:///run/containerd/containerd.sock
  # Simulate 1,000 nodes, without root
  troupe up --runtime hollow --hollow-nodes 1000)",
                         precedence_help));
}

void declare_node(CLI::App& app, start_settings& s) {
  declare_start_flags(app, s, true);
  app.footer(fmt::format(R"({}

Examples:
  # Join as a worker
  ssh host1 sudo troupe token create | troupe node --detach --join -
  # Join as a control-plane node that also runs pods
  troupe node --detach --join-file /run/secrets/join --roles control-plane,worker
  # Join as a host that runs only the scheduler
  troupe node --detach --join-file /run/secrets/join --components scheduler
  # Find the cluster on the LAN
  troupe node --discover --discovery-secret-file /etc/troupe/discovery.secret
  # Restart a node that has already joined
  troupe node --detach)",
                         precedence_help));
}

void declare_service(CLI::App& app, start_settings& s) {
  declare_start_flags(app, s, true);
  app.remove_option(app.get_option("--detach"));
  app.add_option("--unit", s.unit, "Name of the systemd unit, so that 'troupe down' can stop it")
      ->type_name("NAME")
      ->configurable(false);
  app.footer(
      "troupe.service runs this command. It acts as 'troupe node' if this machine has joined a cluster or has a\n"
      "join setting, and as 'troupe up' otherwise. Set TROUPE_* variables in /etc/default/troupe.\n\nExamples:\n"
      "  systemctl enable --now troupe\n  troupe service --data-dir /srv/troupe");
}

} // namespace troupe::tools
