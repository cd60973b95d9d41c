#pragma once
#include "policies/api/json.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::cni {

// The Container Network Interface, specification 1.0.0, as its caller.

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

struct result {
  std::vector<std::string> ips; ///< without prefix length
  api::json::object document;   ///< for the next plugin's `prevResult`
};

/// The reason of a failed call: the plugin's own words from its standard output, else from its standard error.
[[nodiscard]] std::string parse_error(std::string_view plugin, int exit_code, std::string_view out,
                                      std::string_view err);

/// Where distributions and the project itself put plugins.
inline constexpr const char* usual_places = "/usr/lib/cni:/usr/libexec/cni:/opt/cni/bin";
/// The same for an external network. Its DaemonSet installs into /opt/cni/bin, so that comes first.
inline constexpr const char* external_places = "/opt/cni/bin:/usr/lib/cni:/usr/libexec/cni";

/// The file of a plugin in the first directory that has it; empty if none has. `path` is written as CNI_PATH.
[[nodiscard]] std::string find_plugin(std::string_view path, std::string_view type);

/// Calls of the plugins in some directories. Blocks for the run of a child process.
class plugins {
public:
  explicit plugins(std::string path) : path_(std::move(path)) {}

  /// Attaches a pod to the built-in network, and undoes that on failure. Only host ports need a plugin.
  [[nodiscard]] error_or<result> add(const bridge_network& network, const std::vector<port>& ports,
                                     const attachment& to) const;
  /// Makes the rules of its host ports again, which somebody has flushed. `previous` is what `add` answered.
  [[nodiscard]] error_or<> map_ports(const bridge_network& network, const std::vector<port>& ports,
                                     const attachment& to, const api::json::object& previous) const;
  /// Detaches it; fine where it is not attached. `previous` is what `add` answered.
  [[nodiscard]] error_or<> remove(const bridge_network& network, const std::vector<port>& ports, const attachment& to,
                                  const api::json::object& previous) const;
  /// Runs the plugin that `config` names and returns its output.
  error_or<std::string> call(std::string_view verb, const attachment& to, const api::json::object& config,
                             std::chrono::milliseconds timeout = std::chrono::seconds(30)) const;

private:
  std::string path_;
};

} // namespace troupe::net::cni
