#include "policies/text/formats.hpp"
#include <algorithm>
#include <arpa/inet.h>
#include <charconv>
#include <string>

namespace troupe::policies::validation {

bool ip_address::unspecified() const noexcept {
  return std::all_of(bytes.begin(), bytes.begin() + (v6 ? 16 : 4), [](auto b) { return b == 0; });
}

bool ip_address::loopback() const noexcept {
  if (!v6) return bytes[0] == 127;
  return bytes[15] == 1 && std::all_of(bytes.begin(), bytes.begin() + 15, [](auto b) { return b == 0; });
}

bool ip_address::link_local() const noexcept {
  return v6 ? bytes[0] == 0xfe && (bytes[1] & 0xc0) == 0x80 : bytes[0] == 169 && bytes[1] == 254;
}

bool ip_address::link_local_multicast() const noexcept {
  return v6 ? bytes[0] == 0xff && (bytes[1] & 0x0f) == 0x02 : bytes[0] == 224 && bytes[1] == 0 && bytes[2] == 0;
}

bool ip_range::contains(const ip_address& address) const noexcept {
  if (address.v6 != base.v6) return false;
  for (int bit = 0; bit < prefix; bit += 8) {
    auto i = static_cast<std::size_t>(bit / 8);
    auto mask = prefix - bit >= 8 ? 0xff : 0xff << (8 - (prefix - bit)) & 0xff;
    if ((address.bytes[i] & mask) != (base.bytes[i] & mask)) return false;
  }
  return true;
}

namespace {

/// An IPv4 address, or a prefix length, without the zeros in front of its numbers.
std::string without_leading_zeros(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    bool first = i == 0 || text[i - 1] == '.' || text[i - 1] == ':';
    while (first && text[i] == '0' && i + 1 < text.size() && text[i + 1] >= '0' && text[i + 1] <= '9')
      ++i;
    out += text[i];
  }
  return out;
}

bool has_leading_zeros(std::string_view text) {
  // In IPv6 only an embedded IPv4 address counts in decimal.
  auto tail = text.substr(text.find(':') == std::string_view::npos ? 0 : text.rfind(':') + 1);
  return tail.find('.') != std::string_view::npos && without_leading_zeros(tail) != tail;
}

bool maps_ipv4(const ip_address& ip) {
  return ip.v6 && ip.bytes[10] == 0xff && ip.bytes[11] == 0xff &&
         std::all_of(ip.bytes.begin(), ip.bytes.begin() + 10, [](auto b) { return b == 0; });
}

bool has_host_bits(const ip_range& range) {
  for (std::size_t bit = static_cast<std::size_t>(range.prefix); bit < (range.base.v6 ? 128u : 32u); ++bit)
    if (range.base.bytes[bit / 8] & (0x80 >> bit % 8)) return true;
  return false;
}

} // namespace

std::optional<ip_address> parse_ip(std::string_view text) {
  char buffer[INET6_ADDRSTRLEN + 1];
  ip_address out{};
  out.v6 = text.find(':') != std::string_view::npos;
  auto plain = out.v6 ? std::string(text) : without_leading_zeros(text);
  if (plain.empty() || plain.size() >= sizeof buffer || plain.find('\0') != std::string::npos) return {};
  if (inet_pton(out.v6 ? AF_INET6 : AF_INET, plain.c_str(), out.bytes.data()) != 1) return {};
  return out;
}

std::optional<ip_range> parse_cidr(std::string_view text) {
  auto slash = text.find('/');
  if (slash == std::string_view::npos) return {};
  auto base = parse_ip(text.substr(0, slash));
  auto digits = text.substr(slash + 1);
  int prefix = 0;
  auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), prefix);
  bool number = error == std::errc{} && end == digits.data() + digits.size() && digits.front() != '-';
  if (!base || !number || prefix > (base->v6 ? 128 : 32)) return {};
  return ip_range{*base, prefix};
}

std::string canonical_ip(std::string_view text) {
  auto ip = parse_ip(text);
  char buffer[INET6_ADDRSTRLEN];
  if (!ip || !inet_ntop(ip->v6 ? AF_INET6 : AF_INET, ip->bytes.data(), buffer, sizeof buffer)) return {};
  return buffer;
}

messages is_ip(std::string_view text) {
  auto ip = parse_ip(text);
  if (!ip) return {"must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"};
  if (has_leading_zeros(text)) return {"must not have leading 0s"};
  if (maps_ipv4(*ip)) return {"must not be an IPv4-mapped IPv6 address"};
  return {};
}

messages is_cidr(std::string_view text) {
  auto range = parse_cidr(text);
  if (!range) return {"must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"};
  auto length = text.substr(text.find('/') + 1);
  if (has_leading_zeros(text.substr(0, text.find('/'))) || without_leading_zeros(length) != length)
    return {"must not have leading 0s in IP or prefix length"};
  if (maps_ipv4(range->base)) return {"must not have an IPv4-mapped IPv6 address"};
  if (has_host_bits(*range)) return {"must not have bits set beyond the prefix length"};
  return {};
}

} // namespace troupe::policies::validation
