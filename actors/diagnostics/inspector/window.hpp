#pragma once
#include "actors/diagnostics/inspector/interface.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "net/http/server.hpp"
#include "net/link/endpoint.hpp"
#include "policies/framework/identity.hpp"
#include "policies/text/error.hpp"
#include <memory>

namespace troupe::actors::inspector {

/// Where people ask a process by itself, over its port for other nodes: it answers while the API servers, the store and
/// all links are down. The same paths as at an API server; instead of roles a certificate counts
/// (`policies::cluster::visitor_of`).
class window {
public:
  explicit window(policies::cluster::node_identity host) : host_(std::move(host)) {}
  /// From the port's thread: somebody who has proved who he is and speaks HTTP. The first one starts the HTTP server.
  void receive(const net::link::connection_ptr& c);
  /// Publishes the current inspector, or null, from any thread.
  void set(inspector_actor instance) { inspector_.set(std::move(instance)); }
  /// Closes all connections. The port's thread must have stopped.
  void stop();

private:
  void ask(net::http::request r, net::http::responder to) const;
  /// Who will be refused has a server of his own, so that he takes nobody's place.
  [[nodiscard]] error_or<net::http::server*> server(bool refuses);

  const policies::cluster::node_identity host_;
  reloadable<inspector_actor> inspector_;
  std::unique_ptr<net::http::server> server_, refusing_; ///< Only the port's thread uses them until `stop`.
};

} // namespace troupe::actors::inspector
