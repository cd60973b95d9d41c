#include "policies/apiserver/warnings/parts.hpp"
#include <algorithm>
#include <fmt/format.h>

/// Addresses in the form of RFC 5952, and those that hide an IPv4 address.
namespace troupe::policies::warnings {

namespace {

using validation::ip_address;
using bytes = std::array<std::uint8_t, 16>;

bool holds_v4(const ip_address& a) {
  return a.v6 && std::all_of(a.bytes.begin(), a.bytes.begin() + 10, [](auto b) { return b == 0; }) &&
         a.bytes[10] == 0xff && a.bytes[11] == 0xff;
}

std::string v4_text(const std::uint8_t* b) { return fmt::format("{}.{}.{}.{}", b[0], b[1], b[2], b[3]); }

/// Groups without leading zeros; the first of the longest runs of two or more zero groups is left out.
std::string v6_text(const bytes& b) {
  constexpr std::size_t count = 8;
  std::array<unsigned, count> groups{};
  for (std::size_t i = 0; i < count; ++i)
    groups[i] = b[2 * i] * 256U + b[2 * i + 1];
  std::size_t gap = count, gap_size = 1;
  for (std::size_t i = 0; i < count; ++i) {
    std::size_t size = 0;
    while (i + size < count && groups[i + size] == 0)
      ++size;
    if (size > gap_size) {
      gap = i;
      gap_size = size;
    }
    i += size;
  }
  std::string out;
  for (std::size_t i = 0; i < count; ++i) {
    if (i == gap) {
      out += "::";
      i += gap_size - 1;
      continue;
    }
    if (!out.empty() && out.back() != ':') out += ':';
    out += fmt::format("{:x}", groups[i]);
  }
  return out;
}

std::string canonical(const ip_address& a) {
  if (!a.v6) return v4_text(a.bytes.data());
  return holds_v4(a) ? v4_text(a.bytes.data() + 12) : v6_text(a.bytes);
}

/// The address without the bits behind the prefix.
ip_address masked(ip_address a, int prefix) {
  for (std::size_t i = 0; i < a.bytes.size(); ++i) {
    auto kept = std::clamp(prefix - static_cast<int>(i) * 8, 0, 8);
    a.bytes[i] = static_cast<std::uint8_t>(a.bytes[i] & (0xff00U >> kept));
  }
  return a;
}

} // namespace

void about_ip(texts& out, const field_path& at, std::string_view ip) {
  // What has no colon and is valid can be written in one way only.
  if (ip.find(':') == std::string_view::npos) return;
  auto address = validation::parse_ip(ip);
  if (!address) return;
  auto right = canonical(*address);
  if (holds_v4(*address))
    say(out, at, fmt::format(R"(non-standard IP address "{}" is invalid: use "{}")", ip, right));
  else if (right != ip)
    say(out, at, fmt::format(R"(IPv6 address "{}" should be in RFC 5952 canonical format ("{}"))", ip, right));
}

void about_cidr(texts& out, const field_path& at, std::string_view cidr) {
  auto range = validation::parse_cidr(cidr);
  if (!range) return;
  auto first = masked(range->base, range->prefix);
  // The range of an IPv4 address inside IPv6 is counted in IPv4.
  bool inside = holds_v4(range->base);
  auto right = fmt::format("{}/{}", canonical(first), holds_v4(first) ? range->prefix - 96 : range->prefix);
  auto before = out.size();
  if (first.bytes != range->base.bytes)
    say(out, at,
        fmt::format(R"(CIDR value "{}" is ambiguous in this context (should be "{}" or "{}/{}"?))", cidr, right,
                    canonical(range->base), range->base.v6 ? 128 : 32));
  if (inside) say(out, at, fmt::format(R"(non-standard CIDR value "{}" is invalid: use "{}")", cidr, right));
  if (out.size() == before && range->base.v6 && right != cidr)
    say(out, at, fmt::format(R"(IPv6 CIDR value "{}" should be in RFC 5952 canonical format ("{}"))", cidr, right));
}

} // namespace troupe::policies::warnings
