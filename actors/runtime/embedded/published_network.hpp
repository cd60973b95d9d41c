#pragma once
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "net/cni/network.hpp"
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <mutex>

namespace troupe::actors::runtime {

/// The built-in network as a file in the CNI configuration directory. A service mesh appends its plugin to that file,
/// and Multus refers to it from a file that sorts earlier. All calls block, and any thread can make them.
class published_network {
public:
  struct extension {
    std::string file;
    net::cni::plugin_chain chain; ///< Empty if no add-on extends the network
  };

  explicit published_network(embedded_config config) : config_(std::move(config)) {}

  /// Updates the file, and returns the configuration for new pods. A damaged configuration is an error, because a pod
  /// that starts without its mesh plugin would bypass the mesh.
  [[nodiscard]] error_or<extension> sync(const net::cni::bridge_network& network, const health::reporter& problems);
  /// Removes the file and the copies of plugins, if they belong to this node.
  [[nodiscard]] error_or<> withdraw(bool even_if_extended) const;

private:
  [[nodiscard]] std::string path() const;
  [[nodiscard]] bool claim(bool has_own_file);
  [[nodiscard]] std::string find_wrapper(const net::cni::bridge_network& network,
                                         const health::reporter& problems) const;

  embedded_config config_;
  std::mutex mutex_;
  net::process::fd lock_; ///< Keeps other nodes of this machine from replacing the file.
  bool has_tried_ = false, is_owner_ = false;
};

} // namespace troupe::actors::runtime
