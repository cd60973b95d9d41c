#include "net/lan/frames.hpp"
#include <algorithm>

namespace troupe::net::lan {

namespace {

constexpr std::size_t ipv4_at = 12;
constexpr address ipv4_prefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
/// Ethernet, IPv4, their lengths, and the upper byte of the operation.
constexpr std::array<std::uint8_t, 7> arp_head{0, 1, 8, 0, 6, 4, 0};
constexpr std::size_t arp_bytes = 28;
constexpr std::array<std::uint8_t, 5> advertisement_head{'T', 'R', 'L', 'B', 1};
constexpr std::size_t claims_at = 14, claim_bytes = 17, claims_max = 72;

void append(frame& out, std::span<const std::uint8_t> bytes) { out.insert(out.end(), bytes.begin(), bytes.end()); }

} // namespace

bool is_ipv4(const address& a) noexcept { return std::equal(a.begin(), a.begin() + ipv4_at, ipv4_prefix.begin()); }

address mapped_ipv4(std::span<const std::uint8_t, 4> bytes) noexcept {
  auto out = ipv4_prefix;
  std::ranges::copy(bytes, out.begin() + ipv4_at);
  return out;
}

frame encode(const arp_message& message) {
  frame out(arp_head.begin(), arp_head.end());
  out.push_back(message.reply ? 2 : 1);
  append(out, message.sender_hardware);
  append(out, std::span(message.sender).subspan(ipv4_at));
  append(out, message.target_hardware);
  append(out, std::span(message.target).subspan(ipv4_at));
  return out;
}

std::optional<arp_message> decode_arp(std::span<const std::uint8_t> bytes) {
  if (bytes.size() < arp_bytes || !std::ranges::equal(bytes.first(arp_head.size()), arp_head)) return std::nullopt;
  if (bytes[7] != 1 && bytes[7] != 2) return std::nullopt;
  arp_message out{.reply = bytes[7] == 2,
                  .sender = mapped_ipv4(bytes.subspan<14, 4>()),
                  .target = mapped_ipv4(bytes.subspan<24, 4>())};
  std::ranges::copy(bytes.subspan<8, 6>(), out.sender_hardware.begin());
  std::ranges::copy(bytes.subspan<18, 6>(), out.target_hardware.begin());
  return out;
}

frame neighbour_advertisement(const address& target, const hardware_address& hardware) {
  constexpr std::uint8_t type = 136, overrides = 0x20, target_link_address = 2;
  frame out{type, 0, 0, 0, overrides, 0, 0, 0};
  append(out, target);
  out.push_back(target_link_address);
  out.push_back(1); // Its length, in eights.
  append(out, hardware);
  return out;
}

std::vector<frame> encode(const advertisement& message) {
  std::vector<frame> out;
  for (std::span rest(message.claims); !rest.empty();) {
    const auto part = rest.first(std::min(rest.size(), claims_max));
    rest = rest.subspan(part.size());
    auto& one = out.emplace_back(advertisement_head.begin(), advertisement_head.end());
    one.push_back(static_cast<std::uint8_t>(part.size()));
    for (int shift = 56; shift >= 0; shift -= 8)
      one.push_back(static_cast<std::uint8_t>(message.node >> shift));
    for (auto& claim : part) {
      one.push_back(claim.released);
      append(one, claim.address);
    }
  }
  return out;
}

std::optional<advertisement> decode_advertisement(std::span<const std::uint8_t> bytes) {
  if (bytes.size() < claims_at || !std::ranges::equal(bytes.first(advertisement_head.size()), advertisement_head))
    return std::nullopt;
  advertisement out;
  out.claims.resize(bytes[5]);
  if (bytes.size() < claims_at + out.claims.size() * claim_bytes) return std::nullopt; // Longer ones are padded.
  for (auto byte : bytes.subspan<6, 8>())
    out.node = out.node << 8 | byte;
  bytes = bytes.subspan(claims_at);
  for (auto& claim : out.claims) {
    claim.released = (bytes[0] & 1) != 0;
    std::ranges::copy(bytes.subspan<1, 16>(), claim.address.begin());
    bytes = bytes.subspan(claim_bytes);
  }
  return out;
}

} // namespace troupe::net::lan
