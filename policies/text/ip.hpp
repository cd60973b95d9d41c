#pragma once
#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::text {

enum class ip_family : std::uint8_t { ipv4, ipv6 };

/// Returns "IPv4" or "IPv6", as the API writes them.
[[nodiscard]] constexpr std::string_view name_of(ip_family family) noexcept {
  return family == ip_family::ipv6 ? "IPv6" : "IPv4";
}

/// Returns the family of an address or a CIDR, without validating it.
[[nodiscard]] constexpr ip_family family_of(std::string_view address) noexcept {
  return address.find(':') == std::string_view::npos ? ip_family::ipv4 : ip_family::ipv6;
}

__extension__ using uint128 = unsigned __int128;

/// The default is 0.0.0.0. IPv4 addresses sort before IPv6 addresses.
struct ip_address {
  bool v6 = false;
  std::array<std::uint8_t, 16> bytes{}; ///< In network byte order. IPv4 uses the first four.

  constexpr ip_address() = default;
  /// Converts an IPv4 address in host byte order.
  constexpr ip_address(std::uint32_t ipv4) noexcept {
    for (std::size_t i = 0; i < 4; ++i)
      bytes[i] = static_cast<std::uint8_t>(ipv4 >> (24 - 8 * i));
  }
  /// Reads an IPv6 address if `size` is 16, and otherwise an IPv4 address from at most four bytes.
  [[nodiscard]] static ip_address from_bytes(const void* data, std::size_t size) noexcept;
  /// Ignores the bits of `number` that the family has no room for.
  [[nodiscard]] static ip_address from_number(ip_family family, uint128 number) noexcept;
  /// Returns 0.0.0.0 or ::.
  [[nodiscard]] static ip_address any(ip_family family) noexcept { return from_number(family, 0); }

  [[nodiscard]] ip_family family() const noexcept { return v6 ? ip_family::ipv6 : ip_family::ipv4; }
  [[nodiscard]] std::size_t size() const noexcept { return v6 ? 16 : 4; }
  [[nodiscard]] int bits() const noexcept { return v6 ? 128 : 32; }
  [[nodiscard]] uint128 number() const noexcept;
  [[nodiscard]] ip_address plus(uint128 offset) const noexcept { return from_number(family(), number() + offset); }
  /// Returns an IPv4 address in host byte order.
  [[nodiscard]] std::uint32_t v4() const noexcept;
  [[nodiscard]] bool unspecified() const noexcept;
  [[nodiscard]] bool loopback() const noexcept;
  [[nodiscard]] bool link_local() const noexcept;
  [[nodiscard]] bool link_local_multicast() const noexcept;
  [[nodiscard]] bool multicast() const noexcept { return v6 ? bytes[0] == 0xff : bytes[0] >> 4 == 0xe; }
  /// Whether this is an IPv6 address of the form ::ffff:a.b.c.d.
  [[nodiscard]] bool maps_ipv4() const noexcept;
  /// Returns the canonical form (RFC 5952).
  [[nodiscard]] std::string to_string() const;
  auto operator<=>(const ip_address&) const = default;
};

/// A CIDR.
struct ip_range {
  ip_address base; ///< Includes any host bits that the input had.
  int prefix = 0;

  /// Returns `base` without its host bits.
  [[nodiscard]] ip_address network() const noexcept;
  [[nodiscard]] ip_address last() const noexcept;
  [[nodiscard]] bool contains(const ip_address& address) const noexcept;
};

/// Rejects leading zeros in IPv4 addresses, as inet_pton and Go's netip do.
[[nodiscard]] std::optional<ip_address> parse_strict_ip(std::string_view input) noexcept;
/// These two accept leading zeros in IPv4 addresses and read them as decimal, because older API objects can have them.
[[nodiscard]] std::optional<ip_address> parse_ip(std::string_view input);
[[nodiscard]] std::optional<ip_range> parse_cidr(std::string_view input);

/// Removes the leading zeros of each number in an address or a prefix length.
[[nodiscard]] std::string without_leading_zeros(std::string_view input);
/// Returns "host:port", with brackets around an IPv6 address.
[[nodiscard]] std::string join_host_port(std::string_view host, std::int64_t port);

} // namespace troupe::text
