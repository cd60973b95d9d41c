#pragma once
#include "net/cni/config.hpp"
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::cni {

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
