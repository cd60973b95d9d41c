#pragma once
#include "net/http/server.hpp"

namespace troupe::net::http {

/// Serves plain HTTP/1.1 on many ports of one address. All ports share two threads and one set of limits.
/// One thread at a time may call its methods.
class multi_port_server {
public:
  /// Ignores the port and the TLS settings of `config`.
  [[nodiscard]] static error_or<std::unique_ptr<multi_port_server>> start(server_config config);
  ~multi_port_server();
  multi_port_server(const multi_port_server&) = delete;
  multi_port_server& operator=(const multi_port_server&) = delete;

  /// Returns the port, which the kernel selects if `port` is 0.
  [[nodiscard]] error_or<std::uint16_t> open(std::uint16_t port, server::handler on_request);
  /// The port is free when this returns. Its open connections get 404 from then on.
  void close(std::uint16_t port);

private:
  struct impl;
  explicit multi_port_server(std::unique_ptr<impl> state);
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::net::http
