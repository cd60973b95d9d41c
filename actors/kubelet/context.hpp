#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/kubelet/agent/ingress_ports.hpp"
#include "actors/kubelet/agent/pods_api.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "actors/kubelet/disk.hpp"
#include "actors/kubelet/eviction_manager.hpp"
#include "actors/kubelet/images/puller.hpp"
#include "actors/kubelet/kubelet_metrics.hpp"
#include "actors/kubelet/manifests.hpp"
#include "actors/kubelet/meter.hpp"
#include "actors/kubelet/probes/probe_state.hpp"
#include "actors/kubelet/probes/prober.hpp"
#include "actors/kubelet/shutdown_manager.hpp"
#include "actors/kubelet/sources.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/runtime/interface/interface.hpp"
#include "policies/framework/health/problem.hpp"
#include "policies/kubelet/node/node_object.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <atomic>
#include <functional>
#include <string>

namespace troupe::actors::kubelet {

/// What one kubelet and its pods work with. Handles that are null leave the matching work out: a hollow node has no
/// disk and no sources, so its pods get neither volumes nor environment nor tokens.
struct kubelet_config {
  policies::node::node_facts facts;
  policies::node::cluster_dns dns;
  std::function<policies::oci::dns_config(corev1::pod)> host_dns; ///< The current `dns.host` for a pod; may be null
  policies::node::node_abilities abilities;
  std::string pods_dir;                ///< "<data dir>/pods"
  std::string private_directory_notice; ///< Says why the node does not use /var/lib/kubelet. Empty if it does.
  std::string logs_dir;                ///< "<data dir>/logs/pods", as /var/log/pods; empty: no logs
  std::string node_logs_dir;           ///< Served as /logs; empty: nothing is served.
  std::string seccomp_dir;             ///< profiles of the type Localhost: "<data dir>/seccomp"
  bool seccomp_default = false;        ///< A container without a profile gets RuntimeDefault.
  std::string pods_api_dir{};          ///< Empty if the node does not serve the Pods API
  std::string node_hosts;              ///< text of the node's /etc/hosts, for pods with host network
  std::vector<policies::health::problem> host_problems; ///< Only a restart can end these.

  runtime::handles runtime;
  std::string runtime_name = "troupe"; ///< stands before the ids of containers
  prober_actor prober;
  disk_actor disk;
  directory_volumes_actor directories; ///< null: volumes of claims are neither made nor mounted here
  volume_plugin_actor drivers;         ///< for volumes that drivers bring; null: there are none
  sources_actor sources;
  devices_actor devices;               ///< null: there are no device plugins
  resource_claims_actor resource_claims; ///< null: claims for devices are not prepared
  manifests_actor manifests;           ///< null: there are no static pods
  events::recorder_actor recorder;     ///< null: no events
  directory::directory_actor hooks{};  ///< Has `roles::sandbox_hook`. Null for a hollow node.

  caf::timespan lease_interval = std::chrono::seconds(10);
  std::int64_t lease_seconds = 40;
  caf::timespan status_interval = std::chrono::seconds(10); ///< how often the node's status is looked at
  /// The first lease renewal and status check come after this share of their intervals. Nodes that start together use
  /// different shares, so that their requests do not arrive at once.
  double first_interval_share = 1;
  caf::timespan status_report = std::chrono::minutes(5);    ///< how often it is written though nothing changed
  caf::timespan call_timeout = std::chrono::seconds(10);    ///< of an API call
  caf::timespan runtime_timeout = std::chrono::minutes(2);  ///< of a runtime verb that is not expected to wait
  caf::timespan log_interval = std::chrono::seconds(10);    ///< how often the size of logs is looked at
  /// What the machine uses now; null: as much as its pods.
  std::function<policies::metrics::machine_usage()> machine;
  puller_config pulls;
  eviction_config eviction;        ///< without `machine`: no pod is ever evicted for what the node lacks
  shutdown_config shutdown;        ///< without times: pods end with the machine
  caf::timespan stats_interval{0}; ///< how often CPU time is read unasked; 0: never
  std::uint64_t log_bytes_max = 10 * 1024 * 1024; ///< containerLogMaxSize: a larger log is rotated
  std::uint32_t log_files_max = 5;                ///< containerLogMaxFiles: with the present one; at least 2
  caf::timespan usage_interval = std::chrono::seconds(10);  ///< how often volumes with a size limit are measured
  /// How long the first status of a pod waits for better news, so that a pod that starts at once is written once.
  caf::timespan settle = std::chrono::seconds(1);
  bool offline_autonomy = false; ///< Starts all pods of the saved state, even those that may have been rescheduled.
};

/// The kubelet sets these flags, and its pods read them.
struct offline_flags {
  std::atomic<bool> saves_checkpoints{false}; ///< The host keeps its state on disk.
  std::atomic<bool> uses_saved_pods{false};   ///< The API server has not listed the pods since the start.
};

/// Shared by the actors of one kubelet; never changed once they run.
struct node_context {
  environment_ptr env;
  kubelet_config config;
  puller_actor puller;
  meter_actor meter;
  api::json::object allocatable; ///< of the node's status
  pods_api_actor pods_api{};
  std::shared_ptr<probe_counts> probes = std::make_shared<probe_counts>();
  std::shared_ptr<probe_pauses> paused_probes = std::make_shared<probe_pauses>();
  /// The volume content that pods have sent to the disk actor and that is not written yet
  std::shared_ptr<std::atomic<std::size_t>> unwritten_bytes = std::make_shared<std::atomic<std::size_t>>(0);
  /// See `environment_reservation`.
  std::shared_ptr<std::atomic<std::size_t>> environment_bytes = std::make_shared<std::atomic<std::size_t>>(0);
  std::shared_ptr<ingress_port_guard> ingress_ports = std::make_shared<ingress_port_guard>();
  std::shared_ptr<offline_flags> offline = std::make_shared<offline_flags>();
  std::shared_ptr<metrics::histogram> pod_starts = metrics::instruments::instance().measure(
      {"kubelet_pod_start_duration_seconds", "histogram",
       "[ALPHA] Duration in seconds from kubelet seeing a pod for the first time to the pod starting to run"},
      {}, {0.05, 0.1, 0.2, 0.5, 1, 2, 3, 4, 5, 6, 8, 10, 20, 30, 45, 60, 120, 300, 600, 1800, 3600});
};
using node_context_ptr = std::shared_ptr<const node_context>;

} // namespace troupe::actors::kubelet
