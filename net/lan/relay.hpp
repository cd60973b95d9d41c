#pragma once
#include "net/lan/presence.hpp"
#include <map>
#include <tuple>

namespace boost::asio {
class io_context;
}

namespace troupe::net::lan {

class relay_port;

/// Passes TCP connections and UDP datagrams from IPv6 addresses on to IPv4 ones. Belongs to the thread of `io`.
class relay {
public:
  /// Clients of one port at a time; more are turned away.
  static constexpr std::size_t clients_max = 1024;

  explicit relay(boost::asio::io_context& io) : io_(io) {}
  ~relay();
  relay(const relay&) = delete;
  relay& operator=(const relay&) = delete;

  /// Listens by exactly these rules. TCP connections that are open go on.
  void set(const std::vector<relay_rule>& rules);
  /// Tries again the ports that somebody else had.
  void open_missing();

private:
  boost::asio::io_context& io_;
  std::map<std::tuple<address, bool, std::uint16_t>, std::shared_ptr<relay_port>> ports_;
};

} // namespace troupe::net::lan
