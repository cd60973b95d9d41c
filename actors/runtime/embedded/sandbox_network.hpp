#pragma once
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/pod_network.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "actors/runtime/network_monitor.hpp"
#include "net/cni/network.hpp"
#include "net/cni/plugin.hpp"
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <mutex>

namespace troupe::actors::runtime {

/// Attaches pods to the network in the CNI configuration directory. All calls block.
///
/// Each attachment is saved in the data directory before ADD and deleted after DEL. DEL therefore gets the
/// configuration of its ADD, even after a crash, a reboot or a change of the directory.
class external_network {
public:
  explicit external_network(const embedded_config& config);

  /// Fails if pods cannot be attached.
  [[nodiscard]] error_or<> check() const;
  /// Returns the pod's addresses. Call `detach` after a failure too.
  [[nodiscard]] error_or<std::vector<std::string>> attach(const sandbox_record& sandbox,
                                                          const std::string& netns) const;
  /// As above, with the given plugins.
  [[nodiscard]] error_or<net::cni::result> attach(const sandbox_record& sandbox, const std::string& netns,
                                                  net::cni::plugin_chain chain) const;
  /// Deletes the record of an attachment without DEL.
  [[nodiscard]] error_or<> forget(const std::string& id) const;
  /// Succeeds if the sandbox is not attached. `netns` is empty if the namespace is gone.
  [[nodiscard]] error_or<> detach(const std::string& id, const std::string& netns) const;
  /// Detaches sandboxes that no longer exist, because the host rebooted or DEL failed. Returns the errors. Only one
  /// thread may call this. With `last_attempt`, a failed DEL after an unfinished ADD is only logged and not retried.
  [[nodiscard]] std::vector<std::string> detach_orphans(bool last_attempt = false);

private:
  [[nodiscard]] error_or<net::cni::plugin_chain> load() const;

  std::string conf_dir_, bin_path_;
  layout where_;
  std::map<std::string, int> failures_; ///< of DEL, for orphans whose ADD did not finish
};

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
