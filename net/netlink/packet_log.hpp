#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <functional>
#include <memory>
#include <span>
#include <thread>

namespace troupe::net::netlink {

struct logged_packet {
  text::ip_address source{}, destination{};
  std::string_view protocol{}; ///< "TCP", "UDP" or "SCTP"
  std::uint16_t port = 0;      ///< Of the destination
};

/// Reads the headers of an IP packet. Returns nothing unless they have a unicast destination and a port.
[[nodiscard]] std::optional<logged_packet> parse_packet(std::span<const std::uint8_t> bytes);

/// Receives the packets of nftables `log group` statements, in the network namespace of the thread that starts it.
class packet_log {
public:
  /// Runs on the log's own thread. `prefix` is that of the statement.
  using handler = std::function<void(std::string_view prefix, const logged_packet& packet)>;
  /// Binds a group that no other process uses.
  [[nodiscard]] static error_or<std::unique_ptr<packet_log>> start(handler on_packet);
  ~packet_log();
  packet_log(const packet_log&) = delete;
  packet_log& operator=(const packet_log&) = delete;

  [[nodiscard]] std::uint16_t group() const noexcept { return group_; }

private:
  packet_log() = default;
  void run(const handler& on_packet) const;

  process::fd socket_, stop_;
  std::uint16_t group_ = 0;
  std::thread thread_;
};

} // namespace troupe::net::netlink
