#pragma once
#include "net/firewall/filter.hpp"

/// The traffic of a cluster that the host's filters must accept.
namespace troupe::net::firewall {

struct family_traffic {
  std::string pods, services{};           ///< The CIDRs of the whole cluster
  text::ip_address own_pod{};             ///< Any address of a pod on this node
  text::ip_address node{};                ///< Unspecified if this node has no address in the family
  std::optional<text::ip_address> peer{}; ///< Another node that sends to this node's pods from its own address

  [[nodiscard]] ip_family family() const { return text::family_of(pods); }
  [[nodiscard]] uint128 api_service() const { return nftables::addresses_of(services).first + 1; }
  [[nodiscard]] uint128 dns_service() const { return nftables::addresses_of(services).first + 10; }
  bool operator==(const family_traffic&) const = default;
};

struct cluster_traffic {
  std::vector<family_traffic> families; ///< The primary family comes first.
  std::string bridge{}, uplink{};       ///< The interfaces of the pods and of the node's address
  std::uint16_t api_port = 0;           ///< 0 if this node has no API server
  bool operator==(const cluster_traffic&) const = default;
};

/// Marks the rules of an instance in the chains of other software.
[[nodiscard]] inline std::string rule_comment(std::string_view instance) { return "troupe-" + std::string(instance); }

/// An accept rule. An empty CIDR and port 0 match everything.
struct allowance {
  std::string from, to{};
  std::uint16_t tcp_port = 0;
  bool is_response = false;     ///< Matches only established connections.
  bool is_from_service = false; ///< Matches only connections to a Service.

  [[nodiscard]] ip_family family() const { return text::family_of(from.empty() ? to : from); }
  /// Whether `one` is this rule.
  [[nodiscard]] bool equals(const rule& one) const;
  /// These return the conditions for nftables and for iptables.
  [[nodiscard]] nftables::statements statements() const;
  [[nodiscard]] std::string options() const;
  bool operator==(const allowance&) const = default;
};

/// Returns the rules that a chain at this hook needs if it drops everything else. Pods may reach each other, the
/// outside, the cluster's DNS and this node's API server, but no other port of the host.
[[nodiscard]] std::vector<allowance> allowances(hook at, const filter& table, const cluster_traffic& traffic);

/// What the output chains let the host itself do through its uplink. Pods are not expected to do more.
struct host_access {
  bool internet = true;      ///< It can open connections to the internet.
  bool local_clients = true; ///< It can respond to clients on its subnet.
};
[[nodiscard]] host_access access_of_host(const std::vector<filter>& filters, const cluster_traffic& traffic);

/// Sends sample packets through a base chain, and returns the rules that the dropped ones need.
[[nodiscard]] std::vector<allowance> missing_allowances(const filter& table, const chain& base,
                                                        const cluster_traffic& traffic, host_access access);

} // namespace troupe::net::firewall
