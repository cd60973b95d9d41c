#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::network {

bool subnet::contains(const ip_address& address) const noexcept { return subnet_of(address, bits).base == base; }

bool subnet::contains(const subnet& other) const noexcept { return other.bits >= bits && contains(other.base); }

bool subnet::overlaps(const subnet& other) const noexcept { return contains(other) || other.contains(*this); }

subnet subnet_of(const ip_address& address, int bits) noexcept {
  return {text::ip_range{address, bits}.network(), bits};
}

std::optional<subnet> parse_subnet(std::string_view text) noexcept {
  const auto slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto base = services::parse_address(text.substr(0, slash));
  const auto length = text.substr(slash + 1);
  const auto bits = text::parse_integer<std::uint8_t>(length);
  if (!base || !bits || (length.size() > 1 && length[0] == '0') || *bits > base->bits()) return std::nullopt;
  const auto out = subnet_of(*base, *bits);
  return out.base == *base ? std::optional(out) : std::nullopt;
}

std::vector<subnet> parse_subnets(std::string_view list) {
  std::vector<subnet> out;
  for (const auto item : text::split(list, ','))
    if (const auto cidr = parse_subnet(item)) out.push_back(*cidr);
  return out;
}

std::string to_text(const subnet& s) { return fmt::format("{}/{}", s.base.to_string(), s.bits); }

namespace {

int node_host_bits(const subnet& cluster) { return cluster.base.bits() - node_cidr_bits(cluster.family()); }

} // namespace

std::uint32_t node_capacity(std::string_view cluster_cidrs) {
  const auto all = parse_subnets(cluster_cidrs);
  int index_bits = 16;
  for (const auto& cidr : all)
    index_bits = std::min(index_bits, node_cidr_bits(cidr.family()) - cidr.bits);
  return all.empty() || index_bits < 0 ? 0 : std::uint32_t{1} << index_bits;
}

subnet node_cidr(const subnet& cluster, std::uint32_t index) noexcept {
  return {cluster.base.plus(text::uint128{index} << node_host_bits(cluster)), node_cidr_bits(cluster.family())};
}

std::string node_cidrs(std::string_view cluster_cidrs, std::string_view primary) {
  std::string out(primary);
  const auto cluster = parse_subnets(cluster_cidrs);
  const auto own = parse_subnet(primary);
  if (cluster.size() != 2 || !own || !cluster[0].contains(*own) || own->bits != node_cidr_bits(own->family()))
    return out;
  const auto index = (own->base.number() - cluster[0].base.number()) >> node_host_bits(cluster[0]);
  if (index >= node_capacity(cluster_cidrs)) return out;
  return out + "," + to_text(node_cidr(cluster[1], static_cast<std::uint32_t>(index)));
}

} // namespace troupe::policies::network
