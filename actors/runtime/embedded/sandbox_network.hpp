#pragma once
#include "actors/runtime/embedded/external_network.hpp"
#include "actors/runtime/embedded/pod_network.hpp"
#include "actors/runtime/embedded/published_network.hpp"
#include "actors/runtime/network_monitor.hpp"
#include "net/cni/plugin.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::runtime {

/// Connects sandboxes to the built-in bridge or to an external network. Calls block, and can run concurrently for
/// different sandboxes.
class sandbox_network {
public:
  /// `owner` receives the health problems.
  sandbox_network(const embedded_config& config, const backend& owner) : config_(config), owner_(owner) {}

  [[nodiscard]] pod_network& bridge() { return bridge_; }
  error_or<> attach(sandbox_record& s);
  error_or<> detach(const sandbox_record& s);
  error_or<> keep_ports(const sandbox_record& s);
  void forget_ports(const std::string& sandbox);
  void start_monitor();
  void report(std::vector<condition>& conditions);

  /// These two are for a purge, during which the monitor does not run.
  [[nodiscard]] std::vector<std::string> detach_orphans() { return external_.detach_orphans(true); }
  error_or<> withdraw(bool even_if_extended) const { return published_.withdraw(even_if_extended); }

private:
  error_or<net::cni::result> attach_to_bridge(const sandbox_record& s);
  error_or<published_network::extension> publish();

  const embedded_config& config_;
  const backend& owner_;
  layout where_{config_};
  net::cni::plugins plugins_{config_.cni_path};
  pod_network bridge_{config_, where_.ipam()};
  std::mutex ports_mutex_;                          ///< Guards `ports_seen_`.
  std::map<std::string, std::uint32_t> ports_seen_; ///< The nftables generation at the last check, by sandbox
  external_network external_{config_};
  published_network published_{config_};
  std::once_flag monitor_started_;
  std::optional<network_monitor> monitor_; ///< Its threads use `external_`, so it is destroyed first.
};

} // namespace troupe::actors::runtime
