#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <cstdint>
#include <string>
#include <vector>

/// The TCP listeners of a node's process, and the conflicts between them.
namespace troupe::policies {

enum class listener_kind : std::uint8_t { link, api_server, etcd, kubelet, dns, proxy_health, proxy_metrics };

struct planned_listener {
  listener_kind kind = listener_kind::link;
  std::string address{};
  std::uint16_t port = 0; ///< 0 selects any free port.

  /// Whether the node cannot start without it. The others select another port, or wait until theirs is free.
  [[nodiscard]] bool is_required() const;
  /// Returns a sentence such as "the etcd API (--etcd-listen) cannot listen on 127.0.0.1:2379: REASON".
  [[nodiscard]] std::string error_text(std::string_view reason) const;
};

/// Whether a listener on `wide` also occupies `narrow`. The node's IPv6 listeners accept IPv4 too.
[[nodiscard]] bool occupies_address(const text::ip_address& wide, const text::ip_address& narrow);
[[nodiscard]] bool listeners_overlap(const text::ip_address& one, const text::ip_address& other);
/// Returns the address that the listener binds, or nothing if it is not an IP address.
[[nodiscard]] std::optional<text::ip_address> bound_address(const planned_listener& listener);

/// Returns the ports of the listeners, which no pod or Service may take. `host_port_use` adds the fixed ones.
[[nodiscard]] std::vector<std::uint16_t> protected_ports(const std::vector<planned_listener>& listeners);

/// Fails if two required listeners need the same address and port.
[[nodiscard]] error_or<> check_listener_conflicts(const std::vector<planned_listener>& listeners);
/// Fails if the two ports for Ingresses are equal, or if a listener has one of them. 0 stands for no port. HAProxy
/// outlives the node, so it would take such a port during a restart and keep the node from starting.
[[nodiscard]] error_or<> check_ingress_ports(std::uint16_t http_port, std::uint16_t https_port,
                                             const std::vector<planned_listener>& listeners = {});

} // namespace troupe::policies
