#pragma once
#include <cstdint>
#include <span>
#include <string_view>

/// The TCP ports of a node that no Service, Gateway or `hostPort` may take.
namespace troupe::policies::services {

inline constexpr std::uint16_t ssh_port = 22, proxy_health_port = 10256, proxy_metrics_port = 10249;

/// Returns why the port is reserved, such as "is reserved for SSH", or an empty string if it is free. `listeners` has
/// the ports that depend on the settings, which `protected_ports` returns.
[[nodiscard]] constexpr std::string_view host_port_use(std::int64_t port,
                                                       std::span<const std::uint16_t> listeners = {}) {
  if (port == ssh_port) return "is reserved for SSH";
  bool is_used = port == proxy_health_port || port == proxy_metrics_port;
  for (const auto each : listeners)
    is_used = is_used || each == port;
  return is_used ? "is in use by the cluster itself" : "";
}

} // namespace troupe::policies::services
