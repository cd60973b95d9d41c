#pragma once
#include "actors/cluster/lifecycle/process_control.hpp"
#include "actors/cluster/lifecycle/start.hpp"
#include "actors/diagnostics/inspector/stall_monitor.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/process/access_providers.hpp"
#include "actors/process/actor_queries.hpp"
#include "actors/process/admin_kubeconfig.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/servers.hpp"
#include "actors/process/systemd.hpp"
#include "policies/text/error.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <future>

namespace troupe::actors::cluster {

struct process_options {
  webhook_reader read_webhook{};
  page_handler pages{};
  /// Called on any thread once the API responds and the default objects exist.
  std::function<void()> ready{};
  /// `control->wake` is also called when the components have failed.
  std::shared_ptr<process_control> control = std::make_shared<process_control>();
  /// If null, the process is not a node: it has no cluster.json, no kubeconfig and no lifecycle actor.
  storage::engine::disk_reserve* reserve = nullptr;
  data_dir_lock* lock = nullptr;
  cluster_config flags{};
  std::string kubeconfig{};                        ///< The value of --kubeconfig
  std::optional<net::discovery::keys> discovery{}; ///< If set, an API server host responds to LAN discovery.
  std::string notify_socket{};                     ///< Empty unless systemd has started the process
};

/// Returns the URL at which this host reaches its own API server.
[[nodiscard]] std::string local_api_url(const cluster_config& config);

/// Validates the settings of a running node as its next start will. It may create the audit log.
[[nodiscard]] error_or<> check_configured_inputs(cluster_config config, process_options options);

struct process_resources;

/// The listeners of a node, and the root supervisor of its actors. Only the main thread uses it.
class cluster_process {
public:
  [[nodiscard]] static error_or<std::unique_ptr<cluster_process>> start(prepared_node node, process_options options);
  ~cluster_process();

  /// Returns the configuration with the ports that were opened.
  [[nodiscard]] const cluster_config& config() const noexcept;
  /// Returns the administrator's context in the kubeconfig.
  [[nodiscard]] const merged_context& admin_context() const noexcept;
  /// Drains requests and stops the components in order. Containers keep running. If an actor hangs, the process exits,
  /// unless `on_timeout` replaces it.
  void stop(const std::function<void()>& on_timeout = {});
  /// Whether the root supervisor has exited.
  [[nodiscard]] bool failed() const;
  /// Returns the summary with the cause. If the store is damaged, it describes the damage and its fix instead.
  [[nodiscard]] std::string failure_text(const std::string& summary) const;
  /// Whether the node has used its saved state, because the control plane was unreachable at its start.
  [[nodiscard]] bool started_offline() const;
  /// Describes the other nodes that this one waits for, if any. Blocks for a moment.
  [[nodiscard]] std::string awaited() const;
  /// Whether this process's node can run pods. Blocks for a moment.
  [[nodiscard]] node_readiness readiness() const;

private:
  cluster_process(prepared_node node, process_options options);

  // If the start fails, the handles must be destroyed before the system, which waits for its actors.
  std::unique_ptr<caf::actor_system_config> system_config_;
  std::unique_ptr<caf::actor_system> system_;
  std::unique_ptr<caf::scoped_actor> main_thread_; ///< Owns `problems_`
  health::reporter problems_;
  std::unique_ptr<process_resources> resources_;
  directory::directory_actor directory_;
  caf::actor root_;
  std::shared_future<std::string> root_exited_; ///< The reason, or an empty string after a normal exit
  std::optional<inspector::stall_monitor> stall_monitor_;
  std::optional<systemd_watchdog> watchdog_;
};

} // namespace troupe::actors::cluster
