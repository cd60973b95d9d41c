#pragma once
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/diagnostics/inspector/window.hpp"
#include "actors/framework/settings/component.hpp"
#include "actors/process/process.hpp"

namespace troupe::actors::cluster {

/// The open ports of a node, and the other users of its certificates. The ports open before any actor starts and close
/// after the last one has exited, so that they outlast the restarts of the actors behind them.
struct node_listeners {
  /// Opens the ports, and stores their numbers in `node`. Throws a `command_error`.
  void open(cluster_config& node, const pki& keys, const process_options& options, const memory_budget& budget);
  /// This is the `node_keys::listener_update`.
  void use_keys(const pki& before, const pki& next) const;
  /// Sends the certificates to the expiry monitor.
  void note_certificates(const pki& keys) const;
  [[nodiscard]] error_or<merged_context> publish_admin_access(const pki& keys) const;
  /// Lets requests finish while the actors still run.
  void drain() const;
  /// Drops the handles that would keep actors alive.
  void release_actors() const;
  void close();

  cluster_config config;
  std::string kubeconfig; ///< The value of --kubeconfig
  bool renews_admin = false;
  std::shared_ptr<apiserver::entrance> api_entrance = std::make_shared<apiserver::entrance>();
  std::unique_ptr<net::http::server> api_server; ///< Null without the API server
  std::shared_ptr<kubelet_port::entrance> kubelet_entrance = std::make_shared<kubelet_port::entrance>();
  std::unique_ptr<net::http::server> kubelet_server; ///< Null if the node runs no containers
  std::shared_ptr<etcd::entrance> etcd_entrance = std::make_shared<etcd::entrance>();
  std::unique_ptr<net::etcd::server> etcd_server; ///< Null without --etcd-listen
  std::shared_ptr<link::transport> transport;
  std::shared_ptr<inspector::window> debug_endpoint;
  actor_slot expiry_monitor;
};

/// Returns the actors that monitor and renew the certificates. Throws a `command_error`.
[[nodiscard]] child_list certificate_children(const environment_ptr& env, const directory::directory_actor& directory,
                                              const std::shared_ptr<node_listeners>& listeners,
                                              const std::shared_ptr<node_keys>& loaded,
                                              const std::shared_ptr<process_control>& control);

} // namespace troupe::actors::cluster
