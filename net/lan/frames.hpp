#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

/// What a node says on its network about addresses that it answers for. Frames are without their Ethernet header.
namespace troupe::net::lan {

/// In network byte order; IPv4 is mapped into IPv6 (::ffff:a.b.c.d).
using address = std::array<std::uint8_t, 16>;
using hardware_address = std::array<std::uint8_t, 6>;
using frame = std::vector<std::uint8_t>;

[[nodiscard]] bool is_ipv4(const address& a) noexcept;
[[nodiscard]] address mapped_ipv4(std::span<const std::uint8_t, 4> bytes) noexcept;

/// ARP for IPv4 on Ethernet (RFC 826).
struct arp_message {
  bool reply = false;
  hardware_address sender_hardware{}, target_hardware{};
  address sender{}, target{};
  bool operator==(const arp_message&) const = default;
};
[[nodiscard]] frame encode(const arp_message& message);
[[nodiscard]] std::optional<arp_message> decode_arp(std::span<const std::uint8_t> bytes);

/// An unsolicited neighbour advertisement that overrides what is known (RFC 4861, 7.2.6); the kernel fills in its sum.
[[nodiscard]] frame neighbour_advertisement(const address& target, const hardware_address& hardware);

/// The first of the two types that IEEE 802 leaves to local use.
inline constexpr std::uint16_t advertisement_ethertype = 0x88b5;

/// From node to node: "TRLB", the version 1, the number of claims, the node in 8 bytes, and for each claim one byte, 1
/// if it is released, and the address.
struct advertisement {
  struct claim {
    lan::address address{};
    bool released = false;
    bool operator==(const claim&) const = default;
  };
  std::uint64_t node = 0;
  std::vector<claim> claims;
  bool operator==(const advertisement&) const = default;
};
/// As many frames as it takes, each of less than 1,280 bytes.
[[nodiscard]] std::vector<frame> encode(const advertisement& message);
[[nodiscard]] std::optional<advertisement> decode_advertisement(std::span<const std::uint8_t> bytes);

} // namespace troupe::net::lan
