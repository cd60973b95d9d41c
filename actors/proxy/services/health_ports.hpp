#pragma once
#include "policies/api/services/balanced_service.hpp"
#include "policies/text/error.hpp"
#include <memory>

namespace troupe::actors::proxy {

/// The `healthCheckNodePort`s of a node, at which load balancers ask whether it has endpoints of a Service.
class health_ports {
public:
  explicit health_ports(std::string address = "0.0.0.0") : address_(std::move(address)) {}
  /// Opens the port of the Service, changes its answer, or with nothing closes it.
  void set(const api::object_key& service, std::optional<policies::services::health_check> check);
  /// Retries the ports that were in use. Returns the first error.
  [[nodiscard]] error_or<> open_missing();
  [[nodiscard]] std::size_t size() const noexcept { return ports_.size(); }

private:
  struct listener;
  std::string address_;
  std::map<api::object_key, std::shared_ptr<listener>> ports_;
};

} // namespace troupe::actors::proxy
