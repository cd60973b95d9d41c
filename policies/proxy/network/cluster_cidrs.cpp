#include "policies/proxy/network/cluster_cidrs.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::network {

namespace {

constexpr int cidr_bits_min = 8;

constexpr subnet slash_16(int first, int second) {
  return {static_cast<ipv4>(first) << 24 | static_cast<ipv4>(second) << 16, 16};
}

tl::expected<subnet, std::string> parse_configured_cidr(std::string_view text, int bits_max) {
  if (text.find_first_of(":,") != text.npos)
    return tl::unexpected(fmt::format("{}: only one IPv4 CIDR is supported, not IPv6 or dual-stack", text));
  const auto slash = std::min(text.find('/'), text.size());
  const auto address = services::parse_ipv4(text.substr(0, slash));
  const auto length = text.substr(std::min(slash + 1, text.size()));
  int bits = 0;
  const auto parsed = std::from_chars(length.data(), length.data() + length.size(), bits);
  if (!address || parsed.ec != std::errc() || parsed.ptr != length.data() + length.size())
    return tl::unexpected(fmt::format("\"{}\" is not a CIDR such as 10.42.0.0/16", text));
  if (bits < cidr_bits_min || bits > bits_max)
    return tl::unexpected(
        fmt::format("{}: the prefix length must be between {} and {}", text, cidr_bits_min, bits_max));
  const auto cidr = subnet_of(*address, bits);
  if (cidr.base != *address)
    return tl::unexpected(fmt::format("{} has host bits set; did you mean {}?", text, to_text(cidr)));
  // "This network", loopback, link-local, and multicast together with the reserved block.
  for (const subnet special : {subnet{0, 8}, subnet{127U << 24, 8}, slash_16(169, 254), subnet{224U << 24, 3}})
    if (cidr.overlaps(special))
      return tl::unexpected(fmt::format("{} overlaps the reserved range {}", text, to_text(special)));
  return cidr;
}

/// The defaults, followed by pairs from 172.16.0.0/12 for hosts that route all of 10.0.0.0/8.
std::vector<cluster_cidrs> candidate_cidrs() {
  std::vector<cluster_cidrs> out;
  for (int number = 0; number < default_cidrs_count; ++number)
    out.push_back(default_cidrs(number));
  for (int second = 30; second >= 16; second -= 2)
    out.push_back({slash_16(172, second), slash_16(172, second + 1)});
  return out;
}

} // namespace

cluster_cidrs default_cidrs(int number) noexcept { return {slash_16(10, 244 - number), slash_16(10, 96 + number)}; }

tl::expected<subnet, std::string> parse_cluster_cidr(std::string_view text) { return parse_configured_cidr(text, 24); }
tl::expected<subnet, std::string> parse_service_cidr(std::string_view text) { return parse_configured_cidr(text, 28); }

tl::expected<cluster_cidrs, std::string> choose_cidrs(std::optional<subnet> pods, std::optional<subnet> services,
                                                      const std::vector<used_network>& used) {
  if (pods && services && pods->overlaps(*services))
    return tl::unexpected(fmt::format("--cluster-cidr {} overlaps --service-cidr {}; choose separate CIDRs",
                                      to_text(*pods), to_text(*services)));
  for (const auto& [flag, cidr] : {std::pair("--cluster-cidr", pods), std::pair("--service-cidr", services)})
    for (const auto& other : used)
      if (cidr && cidr->contains(other.cidr))
        return tl::unexpected(
            fmt::format("{} {} overlaps {}; choose another CIDR", flag, to_text(*cidr), other.description));
  const auto is_unused = [&](const subnet& cidr) {
    return std::ranges::none_of(used, [&](const used_network& other) { return other.cidr.overlaps(cidr); });
  };
  for (const auto& candidate : candidate_cidrs()) {
    const cluster_cidrs chosen{pods.value_or(candidate.pods), services.value_or(candidate.services)};
    if ((pods || is_unused(chosen.pods)) && (services || is_unused(chosen.services)) &&
        !chosen.pods.overlaps(chosen.services))
      return chosen;
  }
  return tl::unexpected(std::string("every default CIDR overlaps a route or another cluster on this host; choose "
                                    "unused CIDRs with --cluster-cidr and --service-cidr"));
}

} // namespace troupe::policies::network
