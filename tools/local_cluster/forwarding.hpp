#pragma once
#include "net/process/fd.hpp"
#include "tools/local_cluster/spec.hpp"
#include <cstdint>
#include <memory>
#include <string>

namespace troupe::tools::local_cluster {

struct tcp_address {
  std::string ip; ///< IPv4
  std::uint16_t port = 0;
};

/// Listens in the network namespace at the path `network`, or in the caller's if the path is empty.
[[nodiscard]] net::process::fd listen_in(const std::string& network, const tcp_address& address);

/// Forwards TCP connections into one network namespace, on its own thread.
class tcp_relay {
public:
  /// Connects from the network namespace at the path `network`, or from the caller's if the path is empty.
  explicit tcp_relay(const std::string& network);
  ~tcp_relay();

  /// The listener can belong to any network namespace.
  void forward(net::process::fd listener, const tcp_address& target);

private:
  struct state;
  std::unique_ptr<state> state_;
};

/// Forwards the API port and the published TCP ports while the result lives. slirp4netns cannot do this, because its
/// listen queue holds only one connection.
[[nodiscard]] std::unique_ptr<tcp_relay> forward_ports(const cluster_spec& spec);

/// Makes the machine's registries reachable at a node's `localhost`, or at the bridge's address if `node` is 0. Other
/// loopback ports stay unreachable. Returns null if there are no registries.
[[nodiscard]] std::unique_ptr<tcp_relay> forward_registries(const cluster_spec& spec, std::int64_t node);

} // namespace troupe::tools::local_cluster
