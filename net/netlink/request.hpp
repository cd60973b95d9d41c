#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <array>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <libmnl/libmnl.h>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <tl/expected.hpp>

/// One netlink request to the kernel, and its responses.
namespace troupe::net::netlink {

/// A message with its fixed header `Body` (ifinfomsg, rtmsg, …). Attributes are added to `header`, which points into
/// the message: it stays where it is.
template <class Body> struct request {
  alignas(nlmsghdr) std::array<char, 8192> buffer{};
  nlmsghdr* header;
  Body* body;

  request(std::uint16_t type, int flags) : header(mnl_nlmsg_put_header(buffer.data())) {
    header->nlmsg_type = type;
    header->nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | flags);
    header->nlmsg_seq = 1;
    body = static_cast<Body*>(mnl_nlmsg_put_extra_header(header, sizeof(Body)));
  }
  request(const request&) = delete;
  request& operator=(const request&) = delete;
};

/// Sends a request and reads until its acknowledgement or the end of its dump. 0, or the error's number.
/// The handler can end a dump early by setting `*is_enough`.
[[nodiscard]] int exchange(nlmsghdr* header, const std::function<void(const nlmsghdr*)>& on_message = {},
                           int protocol = NETLINK_ROUTE, const bool* is_enough = nullptr);

/// Runs a dump whose handler fills `out`. The kernel interrupts a dump if the list changes, so this starts it again.
[[nodiscard]] int dump_into(auto& out, nlmsghdr* header, const std::function<void(const nlmsghdr*)>& on_message) {
  int error = EINTR;
  for (int attempts = 10; error == EINTR && attempts > 0; --attempts) {
    out.clear();
    error = netlink::exchange(header, on_message);
  }
  return error;
}

[[nodiscard]] tl::unexpected<troupe::error> failure(std::string_view what, int error);
using troupe::failure;

[[nodiscard]] inline std::uint8_t socket_family(const text::ip_address& ip) { return ip.v6 ? AF_INET6 : AF_INET; }
inline void put_address(nlmsghdr* header, std::uint16_t type, const text::ip_address& ip) {
  mnl_attr_put(header, type, ip.size(), ip.bytes.data());
}
[[nodiscard]] inline text::ip_address address_in(const nlattr* attribute) {
  return text::ip_address::from_bytes(mnl_attr_get_payload(attribute), mnl_attr_get_payload_len(attribute));
}

/// Calls `each` for the attributes behind a message's fixed header, or inside a nest.
void for_attributes(const nlmsghdr* message, std::size_t body_size, const std::function<void(const nlattr*)>& each);
void for_attributes(const nlattr* nest, const std::function<void(const nlattr*)>& each);

} // namespace troupe::net::netlink
