#include "actors/kubelet/settings.hpp"
#include "actors/framework/settings/stored.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/kubelet/context.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include "policies/runtime/interface/registry_login.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

error_or<> validate_registry_auth(const std::string& content) {
  const bool is_empty = policies::oci::parse_logins(content, policies::oci::login_file::config_json).empty();
  return settings::require(!is_empty, "the value must be a Docker config.json with credentials under \"auths\"");
}

constexpr settings::file_format registry_auth_format{validate_registry_auth};

void declare_pod_settings(settings::table& table) {
  auto& options = table.edit<kubelet_options>();
  auto& config = table.edit<kubelet_config>();
  const auto set_swap = [&config](const std::string& mode) -> error_or<> {
    config.facts.limited_swap = mode == "LimitedSwap";
    return {};
  };
  const auto get_swap = [&config] { return config.facts.limited_swap ? "LimitedSwap" : "NoSwap"; };
  table.section(settings::help_group::pods, settings::scope::host);
  table.add("pod-manifest-path", "PATH", &options.pod_manifest_path, "Directory or file with static pod manifests")
      .normalize(settings::make_absolute);
  table.add("offline-autonomy", "", &config.offline_autonomy,
            "Start all of a worker's pods after a reboot without the control plane, even those that may have been "
            "rescheduled");
  table
      .add("allowed-unsafe-sysctls", "LIST", &options.unsafe_sysctls,
           "Unsafe sysctls that pods may set, such as kernel.msg*,net.core.somaxconn")
      .accepted_by(policies::node::sysctl_patterns);
  table
      .add("eviction-hard", "LIST", &options.eviction_hard,
           "Thresholds at which the node evicts pods; none disables eviction")
      .accepted_by(policies::node::parse_thresholds);
  table
      .add("swap-behavior", "MODE", settings::parsed_field{set_swap, get_swap},
           "NoSwap, or LimitedSwap to let Burstable pods use swap in proportion to their memory requests")
      .one_of({"NoSwap", "LimitedSwap"})
      .ignore_case();
  table.add("container-log-max-size", "SIZE", settings::size_field(config.log_bytes_max, 1),
            "Size at which a container's log is rotated; 0 means never");
  table.add("container-log-max-files", "COUNT", &config.log_files_max, "Number of log files to keep for each container")
      .range(2, 1000);
  table.add("shutdown-grace-period", "DURATION", settings::duration_field(options.shutdown_grace),
            "How long to delay a host shutdown while pods terminate (needs systemd); 0 disables the delay");
  table.add("shutdown-grace-period-critical-pods", "DURATION",
            settings::duration_field(options.shutdown_grace_critical),
            "Part of the shutdown grace period that is reserved for critical pods, which terminate last");

  table.section(settings::help_group::images, settings::scope::host);
  table
      .add("image-gc-high-threshold", "PERCENT", &config.eviction.images_high,
           "Disk usage above which unused images are deleted; 100 disables image garbage collection")
      .range(0, 100);
  table
      .add("image-gc-low-threshold", "PERCENT", &config.eviction.images_low,
           "Disk usage at which image garbage collection stops")
      .range(0, 100);
  table.add("max-parallel-image-pulls", "COUNT", &config.pulls.pulls_max, "Maximum number of concurrent image pulls")
      .range(1, 100);
  table
      .add("image-credential-provider-config", "FILE", &config.pulls.registries.providers_file,
           "CredentialProviderConfig file that lists registry credential plugins")
      .existing_file();
  table.add("image-credential-provider-bin-dir", "DIR", &config.pulls.registries.providers_dir,
            "Directory that contains the credential plugins");
  table.section(settings::help_group::images, settings::scope::cluster, {policies::cluster::component::kubelet});
  table
      .add("registry-auth-file", "FILE", &config.pulls.registries.auth_file,
           "Docker config.json with registry credentials for all pods")
      .existing_file()
      .file(registry_auth_format)
      .credential();
}

} // namespace

policies::node::reserved_resources kubelet_options::reserved() const {
  // The lists were validated when they were parsed.
  return policies::node::parse_reserved(system_reserved.value_or("") + "," + kube_reserved.value_or(""))
      .value_or(policies::node::reserved_resources{});
}

void declare_settings(settings::table& table, bool (*is_restricted_label)(std::string_view)) {
  constexpr int pod_addresses = 253; // A node's /24 without the network, gateway and broadcast addresses.
  const auto validate_labels = [is_restricted_label](const std::string& list) -> error_or<> {
    const auto labels = policies::node::parse_node_labels(list);
    if (!labels) return failure(labels.error());
    for (const auto& [key, value] : *labels)
      if (is_restricted_label(key))
        return failure(
            fmt::format("a node may not set {0} on itself; run 'kubectl label node NAME {0}={1}' instead", key, value));
    return {};
  };
  auto& options = table.edit<kubelet_options>();
  table.section(settings::help_group::node, settings::scope::host);
  // An empty address is saved too, because it must be removed from the Node even if this start fails.
  table
      .add("node-external-ip", "IP", &options.external_ip,
           "Public IP address of the node, which the Node reports as ExternalIP and WireGuard peers connect to")
      .check(settings::validate_unicast_address)
      .persist(settings::persistence::saved, "externalIP")
      .save_empty();
  table.add("node-label", "KEY=VALUE", &options.labels, "Label to add to the node")
      .check(validate_labels)
      .persist(settings::persistence::saved, "labels");
  table
      .add("node-taint", "TAINT", &options.taints,
           "Taint to register the node with, as KEY=VALUE:EFFECT; use 'kubectl taint' for later changes")
      .accepted_by(policies::node::parse_node_taints)
      .persist(settings::persistence::fixed, "taints");
  table.add("max-pods", "COUNT", &options.max_pods, "Maximum number of pods on the node, at most 253 (default: 110)")
      .range(1, pod_addresses)
      .persist(settings::persistence::saved, "maxPods");
  table
      .add("system-reserved", "RESOURCE=AMOUNT", &options.system_reserved,
           "Resources to reserve for the operating system, such as cpu=500m,memory=1Gi,ephemeral-storage=5Gi")
      .accepted_by(policies::node::parse_reserved)
      .persist(settings::persistence::saved, "systemReserved");
  table
      .add("kube-reserved", "RESOURCE=AMOUNT", &options.kube_reserved,
           "Resources to reserve for Troupe and the container runtime")
      .accepted_by(policies::node::parse_reserved)
      .persist(settings::persistence::saved, "kubeReserved");
  declare_pod_settings(table);
  table.section(settings::help_group::testing, settings::scope::host);
  table.add("hollow-nodes", "COUNT", &options.hollow_nodes, "Number of simulated nodes to add")
      .range(0, 20'000)
      .show_default("");
}

} // namespace troupe::actors::kubelet
