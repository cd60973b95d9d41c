#include "policies/proxy/network/cluster_cidrs.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::network {

namespace {

struct prefix_limits {
  int min, max;
};

subnet slash_16(int first, int second) { return {static_cast<std::uint32_t>(first << 24 | second << 16), 16}; }

error_or<subnet> parse_configured_cidr(std::string_view text, prefix_limits limits) {
  const auto slash = text.find('/');
  const auto address = services::parse_address(text.substr(0, slash));
  const auto bits = slash == text.npos ? std::nullopt : text::parse_integer<int>(text.substr(slash + 1));
  if (!address || !bits) return failure(fmt::format("\"{}\" is not a CIDR such as 10.42.0.0/16 or fd00:42::/56", text));
  if (*bits < limits.min || *bits > limits.max)
    return failure(fmt::format("{}: the prefix length must be between {} and {}", text, limits.min, limits.max));
  const auto cidr = subnet_of(*address, *bits);
  if (cidr.base != *address) return failure(fmt::format("{} has host bits set; did you mean {}?", text, to_text(cidr)));
  // For each family: unspecified and loopback, link-local, and multicast.
  for (const auto& special : parse_subnets("0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,224.0.0.0/3,::/8,fe80::/10,ff00::/8"))
    if (cidr.overlaps(special))
      return failure(fmt::format("{} overlaps the reserved range {}", text, to_text(special)));
  return cidr;
}

error_or<std::string> parse_cidr_list(std::string_view list, prefix_limits ipv4, prefix_limits ipv6) {
  std::string out;
  for (const auto item : text::split(list, ',')) {
    const auto family = text::family_of(item);
    const auto cidr = parse_configured_cidr(text::trim(item), family == ip_family::ipv6 ? ipv6 : ipv4);
    if (!cidr) return tl::unexpected(cidr.error());
    if (!services::item_for(family, out).empty())
      return failure(fmt::format("{}: give at most one IPv4 CIDR and one IPv6 CIDR", list));
    out += (out.empty() ? "" : ",") + to_text(*cidr);
  }
  return out;
}

/// The defaults, followed by pairs from 172.16.0.0/12 for hosts that route all of 10.0.0.0/8.
std::vector<cluster_cidrs> candidate_cidrs(ip_family family) {
  std::vector<cluster_cidrs> out;
  for (int number = 0; number < default_cidrs_count; ++number)
    out.push_back(default_cidrs(number, family));
  for (int second = 30; second >= 16 && family == ip_family::ipv4; second -= 2)
    out.push_back({slash_16(172, second), slash_16(172, second + 1)});
  return out;
}

error_or<cluster_cidrs> choose_for_family(ip_family family, std::optional<subnet> pods, std::optional<subnet> services,
                                          const std::vector<used_network>& used) {
  if (pods && services && pods->overlaps(*services))
    return failure(fmt::format("--cluster-cidr {} overlaps --service-cidr {}; choose separate CIDRs", to_text(*pods),
                               to_text(*services)));
  for (const auto& [flag, cidr] : {std::pair("--cluster-cidr", pods), std::pair("--service-cidr", services)})
    for (const auto& other : used)
      if (cidr && cidr->contains(other.cidr))
        return failure(fmt::format("{} {} overlaps {}; choose another CIDR", flag, to_text(*cidr), other.description));
  const auto is_unused = [&](const subnet& cidr) {
    return std::ranges::none_of(used, [&](const used_network& other) { return other.cidr.overlaps(cidr); });
  };
  for (const auto& candidate : candidate_cidrs(family)) {
    const cluster_cidrs chosen{pods.value_or(candidate.pods), services.value_or(candidate.services)};
    if ((pods || is_unused(chosen.pods)) && (services || is_unused(chosen.services)) &&
        !chosen.pods.overlaps(chosen.services))
      return chosen;
  }
  return failure(std::string("every default CIDR overlaps a route or another cluster on this host; choose "
                             "unused CIDRs with --cluster-cidr and --service-cidr"));
}

} // namespace

cluster_cidrs default_cidrs(int number, ip_family family) {
  if (family == ip_family::ipv4) return {slash_16(10, 244 - number), slash_16(10, 96 + number)};
  const auto both = parse_subnets(fmt::format("fd00:10:{}::/56,fd00:10:{}::/112", 244 - number, 96 + number));
  return {both.at(0), both.at(1)};
}

error_or<std::string> parse_cluster_cidr(std::string_view list) { return parse_cidr_list(list, {8, 24}, {32, 64}); }

error_or<std::string> parse_service_cidr(std::string_view list) { return parse_cidr_list(list, {8, 28}, {64, 124}); }

error_or<std::vector<cluster_cidrs>> choose_cidrs(std::string_view pods, std::string_view services,
                                                  const std::vector<used_network>& used, std::string_view node_ips) {
  auto families = services::families_in(pods.empty() ? services : pods);
  if (!services.empty() && families != services::families_in(services))
    return failure(fmt::format(
        "--cluster-cidr {} and --service-cidr {} must have the same IP families in the same order", pods, services));
  if (families.empty()) families = node_ips.empty() ? std::vector{ip_family::ipv4} : services::families_in(node_ips);
  std::vector<cluster_cidrs> out;
  for (const auto family : families) {
    const auto chosen = choose_for_family(family, parse_subnet(services::item_for(family, pods)),
                                          parse_subnet(services::item_for(family, services)), used);
    if (!chosen) return tl::unexpected(chosen.error());
    out.push_back(*chosen);
  }
  return out;
}

} // namespace troupe::policies::network
