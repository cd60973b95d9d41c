#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::text {

struct ip_address {
  std::array<std::uint8_t, 16> bytes{}; ///< In network byte order. IPv4 uses the first four.
  bool v6 = false;

  [[nodiscard]] std::size_t size() const noexcept { return v6 ? 16 : 4; }
  /// Returns an IPv4 address in host byte order.
  [[nodiscard]] std::uint32_t v4() const noexcept;
  [[nodiscard]] bool unspecified() const noexcept;
  [[nodiscard]] bool loopback() const noexcept;
  [[nodiscard]] bool link_local() const noexcept;
  [[nodiscard]] bool link_local_multicast() const noexcept;
  /// Whether this is an IPv6 address of the form ::ffff:a.b.c.d.
  [[nodiscard]] bool maps_ipv4() const noexcept;
  /// Returns the canonical form (RFC 5952).
  [[nodiscard]] std::string to_string() const;
  bool operator==(const ip_address&) const = default;
};

/// A CIDR.
struct ip_range {
  ip_address base; ///< Includes any host bits that the input had.
  int prefix = 0;

  /// Returns `base` without its host bits.
  [[nodiscard]] ip_address network() const noexcept;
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
