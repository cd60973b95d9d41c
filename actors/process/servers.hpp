#pragma once
#include "actors/apiserver/pool.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/kubelet/port.hpp"
#include "actors/store/etcd/gateway.hpp"
#include "net/discovery/secret.hpp"
#include "net/etcd/server.hpp"
#include "net/http/server.hpp"
#include "policies/text/error.hpp"
#include <memory>
#include <string>

/// The servers of a node: the Kubernetes API, the kubelet's endpoints and the etcd API.
namespace troupe::actors::cluster {

/// Sees each request before the API does, and returns true if it has responded. It serves the dashboard.
using page_handler = std::function<bool(net::http::request&, net::http::responder&)>;

/// Opens the API's port, and passes requests to `entry`.
[[nodiscard]] error_or<std::unique_ptr<net::http::server>> serve_api(const cluster_config& config, const pki& keys,
                                                                     const std::shared_ptr<apiserver::entrance>& entry,
                                                                     const page_handler& pages,
                                                                     const memory_budget& budget);

/// Returns a TLS context that presents `shown`, and verifies client certificates with `authority_pem`.
[[nodiscard]] error_or<net::tls::context> api_context(const net::certificates::credential& shown,
                                                      const std::string& authority_pem);

/// The page of `/metrics`: the HTTP server and the actors of this process.
[[nodiscard]] std::string metrics_text(const net::http::server& server);

/// Updates the kubelet's metrics for the lifetime of its certificate.
void record_node_certificate(const net::certificates::credential& node);

/// Serves the kubelet's endpoints on its default port, or else on a free one, and fills `config.kubelet_port`.
/// Returns null if the node runs no containers or cannot listen.
[[nodiscard]] std::unique_ptr<net::http::server> serve_kubelet(cluster_config& config, const pki& keys,
                                                               const std::shared_ptr<kubelet_port::entrance>& entry);

/// The actor that handles those requests.
[[nodiscard]] supervisor::child_spec kubelet_port_child(const cluster_config& config, const environment_ptr& env,
                                                        const directory::directory_actor& directory,
                                                        const std::shared_ptr<kubelet_port::entrance>& entry);

/// Opens the port of --etcd-listen with TLS, passes administrators' calls to `entry`, and sets `config.etcd_url`.
[[nodiscard]] error_or<std::unique_ptr<net::etcd::server>> serve_etcd_api(cluster_config& config, const pki& keys,
                                                                          const std::shared_ptr<etcd::entrance>& entry,
                                                                          const memory_budget& budget);

/// The actors that handle the calls of the etcd API.
[[nodiscard]] supervisor::child_spec etcd_pool(const cluster_config& config, const environment_ptr& env,
                                               const directory::directory_actor& directory,
                                               const std::shared_ptr<etcd::entrance>& entry);

/// The actor that responds to `troupe node --discover`.
[[nodiscard]] supervisor::child_spec beacon_of(const cluster_config& config, const environment_ptr& env,
                                               const directory::directory_actor& directory,
                                               const net::discovery::keys& keys,
                                               const reloadable<std::string>& authority_pem);

} // namespace troupe::actors::cluster
