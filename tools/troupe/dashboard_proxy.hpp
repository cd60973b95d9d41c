#pragma once
#include "net/http/client.hpp"
#include "net/http/message.hpp"
#include "net/http/responder.hpp"
#include <atomic>
#include <memory>
#include <string>

namespace troupe::tools {

struct dashboard_keys {
  /// Every API request needs this key. Pages keep it in the storage of their origin, because a browser would send a
  /// cookie to every port of 127.0.0.1, including those that are forwarded to pods.
  std::string session;
  /// For the browser's command line, which other users can read. It works once, and only for this process's user.
  std::string launch{};
};

/// Lets one browser on this machine act as the user of a kubeconfig: pages come from the program, everything else from
/// the API server.
class dashboard_proxy {
public:
  /// `prefix` stands before all paths of the server, and `user` is added to every request. `cluster` is JSON with the
  /// "name" and the "server" that the pages show.
  dashboard_proxy(std::shared_ptr<net::http::client> server, std::string prefix, net::http::headers user,
                  dashboard_keys keys, std::string cluster);

  void handle(net::http::request r, const net::http::responder& to) const;

private:
  [[nodiscard]] bool opens_session(const net::http::request& r) const;
  [[nodiscard]] bool is_ours(const net::http::request& r) const;
  /// The same request as the user of the kubeconfig makes it.
  [[nodiscard]] net::http::client_request as_user(net::http::request r) const;
  void open_socket(const net::http::request& r, const net::http::responder& to) const;

  std::shared_ptr<net::http::client> server_;
  std::string prefix_;
  net::http::headers user_;
  dashboard_keys keys_;
  std::string cluster_;
  mutable std::atomic<bool> is_launched_{false};
};

} // namespace troupe::tools
