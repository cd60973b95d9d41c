#pragma once
#include "net/http/multi_port_server.hpp"
#include "policies/api/services/balanced_service.hpp"
#include <atomic>
#include <map>

namespace troupe::actors::proxy {

/// The `healthCheckNodePort`s of a node, at which load balancers ask whether it has endpoints of a Service.
class health_ports {
public:
  /// This covers the whole default range of node ports.
  static constexpr std::size_t default_ports_max = 4096;

  explicit health_ports(std::string address = "0.0.0.0", std::size_t ports_max = default_ports_max)
      : address_(std::move(address)), ports_max_(ports_max) {}

  /// Opens the port of the Service or changes its response. Closes it if `check` is empty. Fails if there are too many
  /// ports. A port that is in use is not an error here.
  [[nodiscard]] error_or<> set(const api::object_key& service, std::optional<policies::services::health_check> check);
  /// Retries the ports that were in use. Returns the first error.
  [[nodiscard]] error_or<> open_missing();
  [[nodiscard]] std::size_t size() const noexcept { return ports_.size(); }
  [[nodiscard]] bool is_full() const noexcept { return ports_.size() >= ports_max_; }

private:
  using response = std::atomic<std::shared_ptr<const policies::services::health_check>>;
  struct health_port {
    std::uint16_t number = 0;
    bool is_open = false;
    std::shared_ptr<response> current = std::make_shared<response>(); ///< The I/O thread reads it.
  };
  [[nodiscard]] error_or<> open(health_port& port);

  std::string address_;
  std::size_t ports_max_;
  std::map<api::object_key, health_port> ports_;
  std::unique_ptr<net::http::multi_port_server> server_; ///< Null while there are no ports
};

} // namespace troupe::actors::proxy
