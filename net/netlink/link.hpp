#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// Network interfaces through rtnetlink. Each call works in the network namespace of the calling thread.
namespace troupe::net::netlink {

using hardware_address = std::array<std::uint8_t, 6>;

/// A VXLAN device (RFC 7348) that learns nothing by itself: its neighbours are entries that somebody writes.
struct vxlan {
  std::uint32_t number = 0; ///< VNI, 24 bits
  std::uint16_t port = 0;   ///< UDP, of both ends
  text::ip_address local;   ///< The outer source address. If it is unspecified, it only selects the family.
  bool operator==(const vxlan&) const = default;
};

struct link {
  std::string name, kind; ///< kind: "bridge", "veth", "vxlan", …; empty for a real device
  std::uint32_t index = 0, master = 0, mtu = 0;
  bool up = false, loopback = false;
  hardware_address hardware{};          ///< zeros where it has none of this length
  std::optional<netlink::vxlan> tunnel; ///< of kind "vxlan"
  bool has_carrier = true;
  bool has_next_hops = true; ///< False for a layer-3 device such as WireGuard or TUN, which ignores a route's gateway
  bool running = false;      ///< The kernel has processed the carrier, so that packets pass.
  bool is_filtered_bridge = false; ///< Packets between its ports pass nftables, regardless of the host's sysctl.
};

[[nodiscard]] error_or<std::vector<link>> links();
/// The interface of this name, if there is one.
[[nodiscard]] error_or<std::optional<link>> find_link(const std::string& name);

/// Makes a bridge that is up, with a hardware address made from its gateway address, so that the
/// bridge keeps it while ports come and go. Fine if it exists.
[[nodiscard]] error_or<> make_bridge(const std::string& name, const text::ip_address& gateway, std::uint32_t mtu);
/// Makes a VXLAN device that is up. Fails if an interface of this name is there, or another device with this port and
/// number.
[[nodiscard]] error_or<> make_vxlan(const std::string& name, const vxlan& kind, const hardware_address& hardware,
                                    std::uint32_t mtu);
/// Creates a veth pair. `name` is up, and is a port of the bridge in hairpin mode. `peer` is down, and is in the
/// network namespace that `peer_netns` pins.
[[nodiscard]] error_or<> make_bridge_port(const std::string& name, std::uint32_t bridge_index, const std::string& peer,
                                          const std::string& peer_netns, std::uint32_t mtu);
[[nodiscard]] error_or<> set_hardware_address(const std::string& name, const hardware_address& hardware);
/// Creates a WireGuard device that is down. Returns false if the kernel does not support WireGuard.
[[nodiscard]] error_or<bool> make_wireguard(const std::string& name);
/// Fine if it does not exist.
[[nodiscard]] error_or<> remove_link(const std::string& name);
/// Also sets the MTU, unless it is 0.
[[nodiscard]] error_or<> set_up(const std::string& name, std::uint32_t mtu = 0);

} // namespace troupe::net::netlink
