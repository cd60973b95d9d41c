#pragma once
#include "policies/api/json.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The Container Network Interface, specification 1.0.0, as its caller.
namespace troupe::net::cni {

/// The pods of one node on one bridge. All names carry the instance, so that clusters on one machine do not collide.
struct bridge_network {
  std::string name;     ///< of the network: the folder of its addresses below `data_dir`
  std::string bridge;   ///< interface name, at most 15 characters
  std::string subnet;   ///< "10.244.0.0/24", or a dual-stack list
  std::string data_dir; ///< where the host-local plugin keeps addresses
  std::uint32_t mtu = 1500;
};

struct port {
  std::string protocol; ///< "tcp" or "udp"
  std::uint16_t host = 0, container = 0;
  std::string host_ip;
};

/// Parses the dual-stack list of a node's pod CIDRs. Each must have room for at least two pods.
[[nodiscard]] error_or<std::vector<policies::network::subnet>> parse_pod_cidrs(std::string_view list);

/// Interface name of an instance: "tr-" and the instance, cut and hashed where that is longer than the kernel takes.
[[nodiscard]] std::string bridge_name(std::string_view instance);

/// Configuration of the `bridge` plugin with `host-local` addresses, for ADD and DEL.
[[nodiscard]] api::json::object bridge_config(const bridge_network& network);
/// Configuration of the `portmap` plugin, which needs what `bridge` answered.
[[nodiscard]] api::json::object portmap_config(const bridge_network& network, const std::vector<port>& ports,
                                               const api::json::object& previous);

/// The network as a file for container runtimes that call the plugins themselves (".conflist").
[[nodiscard]] api::json::object network_list(const bridge_network& network);

/// What is attached: one interface of one pod.
struct attachment {
  std::string id;    ///< of the sandbox
  std::string netns; ///< path of the pinned namespace; may be gone on DEL
  std::string interface = "eth0";
  std::string args{}; ///< CNI_ARGS
};
/// The environment of a plugin call; `verb` is ADD, DEL or STATUS.
[[nodiscard]] std::vector<std::string> environment(std::string_view verb, const attachment& to,
                                                   const std::string& bin_dir);

} // namespace troupe::net::cni
