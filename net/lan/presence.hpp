#pragma once
#include "net/lan/frames.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <memory>
#include <string>

namespace troupe::net::lan {

/// A port of an IPv6 address whose connections are passed on to the same port of an IPv4 address.
struct relay_rule {
  address at{};
  bool udp = false;
  std::uint16_t port = 0;
  std::uint32_t target = 0; ///< in host byte order
  /// First and last addresses of the clients that are let in; nothing: all are.
  std::optional<std::vector<std::pair<address, address>>> sources;
};

/// A node on its networks: it answers for addresses, and talks to the other nodes there. No call blocks.
class presence {
public:
  /// Gets what other nodes say on the network of the addresses in it; called on any thread.
  using listener = std::function<void(advertisement)>;

  virtual ~presence() = default;
  /// From now on it answers for exactly these, and relays by these rules.
  virtual void hold(std::vector<address> addresses, std::vector<relay_rule> rules) = 0;
  /// Tells all neighbours that these are here now.
  virtual void announce(std::vector<address> addresses) = 0;
  /// Tells the other nodes. Leased addresses are held for three seconds after that.
  virtual void advertise(advertisement message) = 0;
};

/// How a presence holds IPv4 addresses.
enum class ipv4_mode : std::uint8_t {
  arp_only, ///< They are on no interface, so they reach none of the host's sockets. nftables rules handle the traffic.
  assigned, ///< They are leased to the kernel, like IPv6 addresses.
};

/// On the Ethernet interfaces of the calling thread's network namespace, with a thread of its own; needs CAP_NET_RAW.
///
/// IPv6 addresses are leased to the kernel, which answers NDP.
[[nodiscard]] error_or<std::unique_ptr<presence>> open_presence(const address& of_node, presence::listener heard,
                                                                ipv4_mode mode = ipv4_mode::arp_only);

/// An Ethernet interface that is up.
struct interface {
  struct network {
    address own{}, mask{};
  };
  std::uint32_t index = 0;
  hardware_address hardware{};
  std::vector<network> networks;
};

/// Those of the calling thread's network namespace that have addresses; none if the kernel does not tell.
[[nodiscard]] std::vector<interface> ethernet_interfaces();

/// Where an address is answered for: on the interface of its network, else on that of the node's own address. Null if
/// there is neither.
[[nodiscard]] const interface* interface_for(const std::vector<interface>& all, const address& wanted,
                                             const address& of_node);

} // namespace troupe::net::lan
