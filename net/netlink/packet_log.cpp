#include "net/netlink/packet_log.hpp"
#include "net/asio/guard.hpp"
#include "net/netlink/request.hpp"
#include <arpa/inet.h>
#include <cerrno>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_log.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>

namespace troupe::net::netlink {

namespace {

constexpr std::uint16_t first_log_group = 29'810, last_log_group = 29'873;
constexpr std::uint32_t logged_header_bytes = 64; ///< The longest IPv4 header, and two ports

/// Returns 0 or the error's number. The kernel handles the request within `send`.
int bind_log_group(int socket, std::uint16_t group) {
  request<nfgenmsg> config(NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_CONFIG, NLM_F_ACK);
  config.body->res_id = htons(group);
  mnl_attr_put_u8(config.header, NFULA_CFG_CMD, NFULNL_CFG_CMD_BIND);
  const nfulnl_msg_config_mode mode{htonl(logged_header_bytes), NFULNL_COPY_PACKET, 0};
  mnl_attr_put(config.header, NFULA_CFG_MODE, sizeof mode, &mode);
  // The kernel would otherwise hold packets for a second, in which another pod can get their address.
  mnl_attr_put_u32(config.header, NFULA_CFG_QTHRESH, htonl(1));
  if (::send(socket, config.header, config.header->nlmsg_len, 0) < 0) return errno;
  const auto size = ::recv(socket, config.buffer.data(), config.buffer.size(), 0);
  if (size < 0) return errno;
  return mnl_cb_run(config.buffer.data(), static_cast<std::size_t>(size), 0, 0, nullptr, nullptr) < 0 ? errno : 0;
}

void deliver_packet(const nlmsghdr* message, const packet_log::handler& on_packet) {
  if (message->nlmsg_type != (NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_PACKET)) return;
  std::string_view prefix;
  std::span<const std::uint8_t> payload;
  for_attributes(message, sizeof(nfgenmsg), [&](const nlattr* each) {
    if (mnl_attr_get_type(each) == NFULA_PREFIX) prefix = mnl_attr_get_str(each);
    if (mnl_attr_get_type(each) == NFULA_PAYLOAD)
      payload = {static_cast<const std::uint8_t*>(mnl_attr_get_payload(each)), mnl_attr_get_payload_len(each)};
  });
  if (const auto packet = parse_packet(payload)) on_packet(prefix, *packet);
}

} // namespace

std::optional<logged_packet> parse_packet(std::span<const std::uint8_t> bytes) {
  if (bytes.empty()) return std::nullopt;
  const bool v6 = bytes[0] >> 4 == 6;
  const std::size_t header = v6 ? 40 : std::size_t{4} * (bytes[0] & 15U), source = v6 ? 8 : 12, size = v6 ? 16 : 4;
  if (header < 20 || bytes.size() < header + 4) return std::nullopt;
  const int protocol = bytes[v6 ? 6 : 9];
  logged_packet out{text::ip_address::from_bytes(&bytes[source], size),
                    text::ip_address::from_bytes(&bytes[source + size], size)};
  out.protocol = protocol == IPPROTO_TCP    ? "TCP"
                 : protocol == IPPROTO_UDP  ? "UDP"
                 : protocol == IPPROTO_SCTP ? "SCTP"
                                            : "";
  out.port = static_cast<std::uint16_t>(bytes[header + 2] << 8 | bytes[header + 3]);
  if (out.protocol.empty() || out.destination.multicast()) return std::nullopt;
  return out;
}

error_or<std::unique_ptr<packet_log>> packet_log::start(handler on_packet) {
  std::unique_ptr<packet_log> out(new packet_log());
  out->socket_.reset(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_NETFILTER));
  out->stop_.reset(::eventfd(0, EFD_CLOEXEC));
  if (!out->socket_ || !out->stop_) return failure("open an NFLOG socket", errno);
  for (out->group_ = first_log_group;; ++out->group_) {
    const int error = bind_log_group(out->socket_.number(), out->group_);
    if (error == 0) break;
    const bool is_taken = error == EPERM || error == EBUSY;
    if (!is_taken || out->group_ == last_log_group) return failure("bind an NFLOG group", error);
  }
  out->thread_ = std::thread(&packet_log::run, out.get(), std::move(on_packet));
  return out;
}

packet_log::~packet_log() {
  if (!thread_.joinable()) return;
  ::eventfd_write(stop_.number(), 1);
  thread_.join();
}

void packet_log::run(const handler& on_packet) const {
  ::pthread_setname_np(::pthread_self(), "netlink");
  alignas(nlmsghdr) std::array<char, 8192> buffer{};
  std::array events{pollfd{socket_.number(), POLLIN, 0}, pollfd{stop_.number(), POLLIN, 0}};
  while (::poll(events.data(), events.size(), -1) < 0 || events[1].revents == 0) {
    // An error means that the socket has overflowed. The log is a sample, because its rules have rate limits.
    auto size = static_cast<int>(::recv(socket_.number(), buffer.data(), buffer.size(), 0));
    for (const auto* message = reinterpret_cast<const nlmsghdr*>(buffer.data());
         size > 0 && mnl_nlmsg_ok(message, size); message = mnl_nlmsg_next(message, &size))
      guarded("packet_log", [&] { deliver_packet(message, on_packet); });
  }
}

} // namespace troupe::net::netlink
