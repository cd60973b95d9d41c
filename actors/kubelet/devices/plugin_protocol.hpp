#pragma once
#include "actors/kubelet/device_plugins.hpp"
#include "net/devices/client.hpp"
#include "policies/kubelet/devices/ledger.hpp"
#include <thread>

/// The kubelet's side of the device plugin API. Functions that take a client or a socket block, and their errors are
/// messages for the user.
namespace troupe::actors::devices {

struct plugin_registration {
  std::string resource, socket;
  ::v1beta1::DevicePluginOptions options{};
};

/// Validates a request to the kubelet's socket in `directory`.
[[nodiscard]] error_or<plugin_registration> parse_registration(const std::string& request,
                                                               const std::string& directory);
/// Registers the plugin behind a socket in plugins_registry. Returns nothing for another kind of plugin.
[[nodiscard]] error_or<std::optional<plugin_registration>> register_from_registry(const std::string& socket);

/// Returns the devices and the plugin's response. The caller fills in the other fields.
[[nodiscard]] error_or<policies::devices::allocation> allocate_at(net::devices::client& plugin,
                                                                  const ::v1beta1::DevicePluginOptions& options,
                                                                  const policies::devices::choice& candidates);
/// Whether the plugin required PreStartContainer when it allocated the devices.
[[nodiscard]] bool needs_pre_start(const policies::devices::allocation& allocated);
[[nodiscard]] error_or<> pre_start(net::devices::client& plugin, const policies::devices::id_set& ids);
/// If several plugins set the same variable or container path, the first one wins, as in Kubernetes.
void add_to_grant(const policies::devices::allocation& allocated, kubelet::device_grant& grant);

struct device_list {
  policies::devices::id_set healthy, unhealthy;
  ::v1beta1::DevicePluginOptions options{}; ///< Only the first list has them.
  policies::devices::numa_nodes topology{};
};

/// Follows the ListAndWatch stream of a plugin on a thread of its own, which also runs the callbacks.
class device_watch {
public:
  device_watch(const plugin_registration& plugin, std::function<void(device_list)> on_list,
               std::function<void()> on_end);
  /// Cancels the stream, and waits for the thread.
  ~device_watch();
  device_watch(const device_watch&) = delete;
  device_watch& operator=(const device_watch&) = delete;

  [[nodiscard]] const std::shared_ptr<net::devices::client>& client() const { return client_; }

private:
  std::shared_ptr<net::devices::client> client_;
  std::thread thread_;
};

} // namespace troupe::actors::devices
