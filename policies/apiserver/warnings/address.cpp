#include "policies/apiserver/warnings/parts.hpp"
#include "policies/text/ip.hpp"
#include <fmt/format.h>

/// Addresses in the form of RFC 5952, and those that hide an IPv4 address.
namespace troupe::policies::warnings {

namespace {

/// Go prints an IPv4-mapped address as IPv4.
std::string canonical(const text::ip_address& a) {
  if (!a.maps_ipv4()) return a.to_string();
  return text::ip_address::from_bytes(&a.bytes[12], 4).to_string();
}

} // namespace

void about_ip(texts& out, const field_path& at, std::string_view ip) {
  // What has no colon and is valid can be written in one way only.
  if (ip.find(':') == std::string_view::npos) return;
  auto address = validation::parse_ip(ip);
  if (!address) return;
  auto right = canonical(*address);
  if (address->maps_ipv4())
    say(out, at, fmt::format(R"(non-standard IP address "{}" is invalid: use "{}")", ip, right));
  else if (right != ip)
    say(out, at, fmt::format(R"(IPv6 address "{}" should be in RFC 5952 canonical format ("{}"))", ip, right));
}

void about_cidr(texts& out, const field_path& at, std::string_view cidr) {
  auto range = validation::parse_cidr(cidr);
  if (!range) return;
  auto first = range->network();
  // The range of an IPv4 address inside IPv6 is counted in IPv4.
  bool inside = range->base.maps_ipv4();
  auto right = fmt::format("{}/{}", canonical(first), first.maps_ipv4() ? range->prefix - 96 : range->prefix);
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
