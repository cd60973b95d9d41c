#pragma once
#include "actors/runtime/interface/embedded.hpp"
#include "net/cni/plugin.hpp"
#include "policies/text/error.hpp"
#include <mutex>
#include <string>

namespace troupe::actors::runtime {

/// The bridge that a node's pods are on, the range of their addresses, and the rules for what leaves it. All calls
/// block, and may be made by several threads at once.
class pod_network {
public:
  /// `ipam`: where the plugin that gives out addresses keeps them.
  pod_network(const embedded_config& config, std::string ipam);

  [[nodiscard]] std::string cidr() const;
  /// From now on pods get addresses of this range.
  [[nodiscard]] error_or<> set_cidr(const std::string& cidr);
  /// Makes the bridge and its rules, unless that is done.
  [[nodiscard]] error_or<> prepare();
  /// Perhaps somebody has removed the bridge: the next `prepare` makes it again.
  void doubt();
  /// Removes the bridge and its rules; answers what stays.
  [[nodiscard]] std::vector<std::string> remove();

  /// For the plugins. A pod may send at once what fits into the tunnel to other nodes, where there is one: pods need
  /// not find out by themselves.
  [[nodiscard]] net::cni::bridge_network description(const std::string& cidr) const;

private:
  [[nodiscard]] error_or<> masquerade(bool on) const;

  std::string instance_, ipam_;
  std::vector<std::string> cluster_cidrs_;
  std::uint32_t mtu_;
  mutable std::mutex mutex_; ///< guards what follows
  std::string cidr_;
  bool ready_ = false;
};

} // namespace troupe::actors::runtime
