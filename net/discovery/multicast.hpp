#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::discovery {

/// Where queries go. The group is of the site's own scope (RFC 2365), and with a time to live of 1 nothing leaves the
/// network that it is sent on.
struct group {
  text::ip_address address = 0xefff5452; ///< 239.255.84.82
  std::uint16_t port = 6442;
  std::vector<unsigned> interfaces;   ///< by index; empty: all that `multicast_interfaces` finds
};

/// Returns the group for IPv6 clusters: ff02::7472:6f75, which has link-local scope.
[[nodiscard]] group ipv6_group();

/// Indexes of the interfaces that are up, have an address of the family and do multicast, without loopback; in
/// ascending order, so that what the machine was built with comes before bridges of containers. Empty if the kernel
/// does not tell.
[[nodiscard]] std::vector<unsigned> multicast_interfaces(text::ip_family family = text::ip_family::ipv4);

/// Hears what is sent to a group and answers to the sender alone. All of it runs on the thread of its context.
class listener {
public:
  /// Called for each datagram of at most `datagram_max` bytes with the address of its sender, which may be forged;
  /// the answer, or nothing.
  using handler = std::function<std::optional<std::string>(std::string_view datagram, const std::string& from,
                                                           std::chrono::steady_clock::time_point now)>;
  /// Several programs of one machine may listen to the same group. Interfaces that come later are joined within ten
  /// seconds; the kernel bounds how many (20, igmp_max_memberships), and those with the highest index stay out. The
  /// error is a sentence.
  [[nodiscard]] static error_or<listener> open(boost::asio::io_context& context, const group& where, handler handle);
  listener(listener&&) noexcept;
  listener& operator=(listener&&) noexcept;
  ~listener();
  [[nodiscard]] std::uint16_t port() const;
  /// Sends a datagram to the group on each interface. It may be lost, so the caller repeats it.
  /// Fails if the host rejects it and no interface sends it. A missing network or a full queue is not an error.
  [[nodiscard]] error_or<> send(std::string_view datagram);

private:
  struct core;
  explicit listener(std::shared_ptr<core> c);
  std::shared_ptr<core> core_;
};

struct search_config {
  group where;
  std::chrono::milliseconds repeat{500}; ///< from query to query
  std::chrono::milliseconds limit{30'000};
  std::optional<group> also{}; ///< The group of the other family. It is skipped if the kernel lacks that family.
};

/// Sees a datagram that came back, with its sender; how much longer to listen from now on, if that is decided.
using answer_taker =
  std::function<std::optional<std::chrono::milliseconds>(std::string_view datagram, const std::string& from)>;
/// Sends what `make_query` gives to the group, on each interface another one, again and again, and hands every datagram
/// that comes back to `take`. Blocks until that says that it is enough, at most for the limit. How many queries went
/// out; none if no interface does multicast. The error is a sentence.
[[nodiscard]] error_or<std::size_t> search(const search_config& config, const std::function<std::string()>& make_query,
                                           const answer_taker& take);

} // namespace troupe::net::discovery
