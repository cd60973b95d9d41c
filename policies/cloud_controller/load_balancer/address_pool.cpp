#include "policies/cloud_controller/load_balancer/address_pool.hpp"
#include <fmt/format.h>

namespace troupe::policies::load_balancer {

namespace {

/// Unspecified, loopback, link-local, multicast and reserved addresses.
bool is_unusable(const services::address_span& span) {
  for (auto* text : {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", "::/127", "fe80::/10", "ff00::/8"}) {
    auto special = *services::parse_span(text);
    if (special.contains(span.first) || span.contains(special.first)) return true;
  }
  return false;
}

} // namespace

tl::expected<address_pool, std::string> parse_pool(std::string_view list) {
  address_pool out;
  for (auto text : services::comma_separated(list)) {
    auto span = services::parse_span(text);
    if (!span)
      return tl::unexpected(fmt::format(
          "\"{}\" is not an address, range or CIDR, such as 192.168.1.240-192.168.1.250 or 192.168.1.240/28", text));
    if (is_unusable(*span))
      return tl::unexpected(fmt::format("\"{}\" has addresses that other hosts cannot connect to", text));
    const auto second = services::next_address(span->first);
    if (text.find('/') != text.npos && second < span->last) {
      span->first = second;
      if (services::as_ipv4(span->last)) --span->last.back();
    }
    out.push_back(*span);
  }
  return out;
}

} // namespace troupe::policies::load_balancer
