#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <arpa/inet.h>
#include <cstring>
#include <fmt/format.h>

namespace troupe::text {

ip_address ip_address::from_bytes(const void* data, std::size_t size) noexcept {
  ip_address out;
  out.v6 = size == 16;
  std::memcpy(out.bytes.data(), data, std::min(size, out.size()));
  return out;
}

ip_address ip_address::from_number(ip_family family, uint128 number) noexcept {
  ip_address out;
  out.v6 = family == ip_family::ipv6;
  for (auto i = out.size(); i-- > 0; number >>= 8)
    out.bytes[i] = static_cast<std::uint8_t>(number);
  return out;
}

uint128 ip_address::number() const noexcept {
  uint128 out = 0;
  for (std::size_t i = 0; i < size(); ++i)
    out = out << 8 | bytes[i];
  return out;
}

std::uint32_t ip_address::v4() const noexcept {
  return std::uint32_t{bytes[0]} << 24 | std::uint32_t{bytes[1]} << 16 | std::uint32_t{bytes[2]} << 8 | bytes[3];
}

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

bool ip_address::maps_ipv4() const noexcept {
  return v6 && bytes[10] == 0xff && bytes[11] == 0xff &&
         std::all_of(bytes.begin(), bytes.begin() + 10, [](auto b) { return b == 0; });
}

std::string ip_address::to_string() const {
  // inet_ntop would print ::1:2 in the deprecated form ::0.1.0.2, which Go does not.
  const auto group = [this](std::size_t i) { return bytes[2 * i] << 8 | bytes[2 * i + 1]; };
  if (v6 && group(6) != 0 && std::all_of(bytes.begin(), bytes.begin() + 12, [](auto b) { return b == 0; }))
    return fmt::format("::{:x}:{:x}", group(6), group(7));
  if (!v6) return fmt::format("{}.{}.{}.{}", bytes[0], bytes[1], bytes[2], bytes[3]);
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  return inet_ntop(AF_INET6, bytes.data(), buffer.data(), buffer.size());
}

ip_address ip_range::network() const noexcept {
  auto out = base;
  int bits = prefix;
  for (auto& byte : out.bytes) {
    byte &= static_cast<std::uint8_t>(0xff00 >> std::clamp(bits, 0, 8));
    bits -= 8;
  }
  return out;
}

ip_address ip_range::last() const noexcept {
  const int host_bits = base.bits() - prefix;
  return network().plus(host_bits <= 0 ? 0 : ~uint128{0} >> (128 - host_bits));
}

bool ip_range::contains(const ip_address& address) const noexcept {
  return ip_range{address, prefix}.network() == network();
}

std::optional<ip_address> parse_strict_ip(std::string_view input) noexcept {
  std::array<char, INET6_ADDRSTRLEN> terminated{};
  if (input.size() >= terminated.size() || input.find('\0') != input.npos) return std::nullopt;
  std::ranges::copy(input, terminated.begin());
  auto out = ip_address::any(family_of(input));
  if (inet_pton(out.v6 ? AF_INET6 : AF_INET, terminated.data(), out.bytes.data()) != 1) return std::nullopt;
  return out;
}

std::optional<ip_address> parse_ip(std::string_view input) {
  return input.find(':') == input.npos ? parse_strict_ip(without_leading_zeros(input)) : parse_strict_ip(input);
}

std::optional<ip_range> parse_cidr(std::string_view input) {
  const auto slash = input.find('/');
  if (slash == input.npos) return std::nullopt;
  const auto base = parse_ip(input.substr(0, slash));
  const auto prefix = parse_integer<std::uint8_t>(input.substr(slash + 1));
  if (!base || !prefix || *prefix > 8 * base->size()) return std::nullopt;
  return ip_range{*base, *prefix};
}

std::string without_leading_zeros(std::string_view input) {
  std::string out;
  for (std::size_t i = 0; i < input.size(); ++i) {
    const bool starts_number = out.empty() || out.back() == '.' || out.back() == ':';
    if (!starts_number || input[i] != '0' || i + 1 == input.size() || !is_hex(input[i + 1])) out += input[i];
  }
  return out;
}

std::string join_host_port(std::string_view host, std::int64_t port) {
  return host.find(':') == host.npos ? fmt::format("{}:{}", host, port) : fmt::format("[{}]:{}", host, port);
}

} // namespace troupe::text
