#pragma once
#include "policies/text/address.hpp"
#include <array>
#include <vector>

namespace troupe::policies::services {

/// An address of either family, in network byte order. IPv4 is mapped into IPv6 (::ffff:a.b.c.d).
using any_ip = std::array<std::uint8_t, 16>;

[[nodiscard]] std::optional<any_ip> parse_any_ip(std::string_view text);
[[nodiscard]] std::string to_text(const any_ip& address);
[[nodiscard]] bool is_ipv4(const any_ip& address) noexcept;
[[nodiscard]] any_ip widened(const ip_address& address) noexcept;
[[nodiscard]] ip_address narrowed(const any_ip& address) noexcept;
[[nodiscard]] any_ip next_address(any_ip address) noexcept;

/// The addresses of one family from `first` to `last`, both included.
struct address_span {
  any_ip first{}, last{};
  [[nodiscard]] bool contains(const any_ip& address) const noexcept {
    return first <= address && address <= last && is_ipv4(address) == is_ipv4(first);
  }
  auto operator<=>(const address_span&) const = default;
};

/// "10.1.0.0/16", "10.1.0.5-10.1.0.9" or one address. Bits behind a prefix length do not count.
[[nodiscard]] std::optional<address_span> parse_span(std::string_view text);
/// Sorted, and with those joined that overlap.
[[nodiscard]] std::vector<address_span> merged(std::vector<address_span> spans);
/// The parts of a list with commas, without the blanks around them; none for an empty text.
[[nodiscard]] std::vector<std::string_view> comma_separated(std::string_view list);

} // namespace troupe::policies::services
