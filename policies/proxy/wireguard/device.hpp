#pragma once
#include "policies/proxy/interface/subnet.hpp"
#include <map>
#include <set>
#include <vector>

/// The state of a WireGuard device, as the `wg` command reads and changes it.
namespace troupe::policies::wireguard {

struct peer {
  std::string endpoint{}; ///< ADDRESS:PORT. If it is empty in a wanted peer, the device keeps the one that it has.
  std::set<network::subnet> allowed{};
  std::uint64_t received_bytes = 0;
};
using peer_map = std::map<std::string, peer>; ///< By public key

struct device_state {
  std::string public_key;
  std::uint16_t port = 0;
  peer_map peers{};
};

/// Parses the output of `wg show DEVICE dump`. That output contains the private key, but the result does not.
[[nodiscard]] device_state parse_dump(std::string_view dump);

/// Returns the arguments after `wg set DEVICE` that turn the present peers into the wanted ones; empty if they match.
[[nodiscard]] std::vector<std::string> peer_changes(const peer_map& present, const peer_map& wanted);

} // namespace troupe::policies::wireguard
