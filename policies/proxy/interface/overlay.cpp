#include "policies/proxy/interface/overlay.hpp"
#include "policies/api/plain_text.hpp"
#include <fmt/format.h>

namespace troupe::policies::network {

namespace {

constexpr std::size_t interface_name_limit = 15; // IFNAMSIZ without the zero.

} // namespace

std::string overlay_name(std::string_view instance) {
  auto plain = fmt::format("tr-{}-v", instance);
  if (plain.size() <= interface_name_limit) return plain;
  return fmt::format("{}-{:05x}-v", plain.substr(0, interface_name_limit - 8), api::fnv1a(instance) & 0xfffff);
}

std::string wireguard_name(std::string_view instance) {
  auto name = overlay_name(instance);
  name.back() = 'w';
  return name;
}

std::uint32_t overlay_number(std::string_view cluster_id) noexcept {
  auto hash = api::fnv1a(cluster_id);
  auto folded = (hash >> 24 ^ hash) & 0xffffff; // All bits of the hash take part.
  return folded == 0 ? 1 : folded;
}

hardware_address overlay_hardware(const ip_address& node) noexcept {
  if (!node.v6) return {0x02, 0x74, node.bytes[0], node.bytes[1], node.bytes[2], node.bytes[3]};
  // Two hashes fill 40 bits, which makes a collision unlikely even among thousands of nodes.
  const auto name = node.to_string();
  const auto low = ip_address(api::fnv1a(name)).bytes;
  return {0x06, static_cast<std::uint8_t>(api::fnv1a(name + name) >> 24), low[0], low[1], low[2], low[3]};
}

std::uint32_t route_metric(std::string_view instance) noexcept { return 20'000 + api::fnv1a(instance) % 10'000; }

} // namespace troupe::policies::network
