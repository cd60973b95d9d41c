#pragma once
#include "net/lan/frames.hpp"

namespace troupe::net::lan {

/// An Ethernet interface that is up.
struct interface {
  struct network {
    address own{}, mask{};
  };
  std::uint32_t index = 0;
  hardware_address hardware{};
  std::vector<network> networks;
};

/// Those of the calling thread's network namespace that have addresses; none if the kernel does not tell.
[[nodiscard]] std::vector<interface> ethernet_interfaces();

/// Where an address is answered for: on the interface of its network, else on that of the node's own address. Null if
/// there is neither.
[[nodiscard]] const interface* interface_for(const std::vector<interface>& all, const address& wanted,
                                             const address& of_node);

} // namespace troupe::net::lan
