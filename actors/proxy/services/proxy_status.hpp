#pragma once
#include "actors/framework/base/environment.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::proxy {

inline constexpr std::uint16_t proxy_health_port = 10256, proxy_metrics_port = 10249;

/// Tracks whether the kernel's rules are up to date, and serves the health and metrics ports of kube-proxy.
class proxy_status {
public:
  /// `health_address` is where the health port listens. If it is empty, neither port is opened.
  proxy_status(environment_ptr env, std::string health_address, const std::vector<text::ip_family>& families);
  ~proxy_status();

  /// Tries to open the ports that are not open yet. Another process may be using them.
  void open_ports();
  void set_node_eligible(bool eligible);
  void change_queued();
  void endpoints_changed();
  void sync_started();
  void sync_finished();

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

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
