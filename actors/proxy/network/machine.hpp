#pragma once
#include "actors/proxy/network/messages.hpp"
#include "net/firewall/firewall.hpp"
#include "net/process/fd.hpp"
#include "policies/proxy/network/layout.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>
#include <vector>

/// The network of the calling thread's namespace, as plans see it. Everything here blocks.
namespace troupe::actors::network {

struct machine_state {
  policies::network::machine_view machine;
  policies::network::layout present; ///< what the instance has in the kernel
};

[[nodiscard]] error_or<machine_state> read_machine(const std::string& instance);

/// Skips `read_machine` while the kernel announces no change. Listing the interfaces costs time for each pod.
class machine_cache {
public:
  [[nodiscard]] error_or<machine_state> read(const std::string& instance);

private:
  net::process::fd changes_;
  std::optional<machine_state> last_;
  int reuses_ = 0;
};

/// Does one step; `instance` as above.
[[nodiscard]] error_or<> carry_out(const policies::network::step& step, const std::string& instance);

/// Reads, plans, and carries out what differs. Also switches forwarding on, and has
/// packets of pods pass the packet filters.
[[nodiscard]] error_or<kernel_report> reconcile(const policies::network::cluster_view& cluster,
                                                net::firewall::reconciler& firewall,
                                                machine_cache* cache = nullptr);

/// The MTU for pods of a node: that of the interface with the node's address, so that packets to the outside need not
/// be cut; 1500 if there is no such interface. Less if the instance has a tunnel, through which they must fit,
/// or will need one for every peer. `mode` is the value of --network.
[[nodiscard]] std::uint32_t pod_mtu(const std::string& instance, const std::string& node_ip,
                                    std::string_view mode = {});

/// Removes what a stopped instance has left in the kernel: its routes to other nodes and its tunnels. Blocks; fine
/// if nothing is there. What could not be removed, one sentence each.
[[nodiscard]] std::vector<std::string> purge(const std::string& instance, std::string_view cluster_cidr);

} // namespace troupe::actors::network
