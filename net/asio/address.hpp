#pragma once
#include "policies/text/ip.hpp"
#include <boost/asio/ip/address.hpp>

/// Conversions between Troupe's addresses and Asio's.
namespace troupe::net {

[[nodiscard]] inline boost::asio::ip::address to_asio(const text::ip_address& address) {
  if (address.v6) return boost::asio::ip::address_v6(address.bytes);
  return boost::asio::ip::address_v4(address.v4());
}

/// Returns the IPv4 address for one that a dual-stack socket has mapped into IPv6.
[[nodiscard]] inline text::ip_address from_asio(const boost::asio::ip::address& address) {
  if (address.is_v4()) return address.to_v4().to_uint();
  const auto bytes = address.to_v6().to_bytes();
  const std::size_t skipped = address.to_v6().is_v4_mapped() ? 12 : 0;
  return text::ip_address::from_bytes(&bytes[skipped], bytes.size() - skipped);
}

} // namespace troupe::net
