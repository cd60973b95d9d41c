#pragma once
#include "policies/text/ip.hpp"
#include <cstring>
#include <netinet/in.h>

namespace troupe::net::netlink {

/// An address and port of either family, as bind() and connect() take them.
class socket_address {
public:
  socket_address(const text::ip_address& ip, std::uint16_t port) : is_v6_(ip.v6) {
    v4_.sin_family = AF_INET;
    v6_.sin6_family = AF_INET6;
    v4_.sin_port = v6_.sin6_port = htons(port);
    std::memcpy(&v4_.sin_addr, ip.bytes.data(), sizeof v4_.sin_addr);
    std::memcpy(&v6_.sin6_addr, ip.bytes.data(), sizeof v6_.sin6_addr);
  }

  [[nodiscard]] int family() const noexcept { return is_v6_ ? AF_INET6 : AF_INET; }
  [[nodiscard]] const sockaddr* get() const noexcept {
    return is_v6_ ? reinterpret_cast<const sockaddr*>(&v6_) : reinterpret_cast<const sockaddr*>(&v4_);
  }
  [[nodiscard]] socklen_t size() const noexcept { return is_v6_ ? sizeof v6_ : sizeof v4_; }

private:
  bool is_v6_;
  sockaddr_in v4_{};
  sockaddr_in6 v6_{};
};

} // namespace troupe::net::netlink
