#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/kubelet/devices/plugin_protocol.hpp"

namespace troupe::actors::devices {

struct devices_config {
  std::string home; ///< The directory with the sockets of the plugins, and with "kubelet.sock"
  caf::timespan interval = std::chrono::seconds(30); ///< How often failed registrations are retried
};

/// Tracks the device plugins of a node, and allocates their devices to containers.
using manager_actor = kubelet::devices_actor::extend<
    /// For the pod resources API.
    caf::replies_to<read_atom>::with<shared<policies::devices::ledger>>,
    /// A socket in plugins_registry that belongs to no CSI driver has appeared, or a socket has disappeared.
    caf::reacts_to<offer_atom, std::string, bool>,
    /// A plugin has registered at the kubelet's socket.
    caf::reacts_to<open_atom, shared<plugin_registration>>,
    /// The watch with this number has received a list of devices.
    caf::reacts_to<changed_atom, std::uint64_t, shared<device_list>>,
    /// The watch with this number has ended.
    caf::reacts_to<close_atom, std::uint64_t>>;

[[nodiscard]] manager_actor spawn_manager(caf::actor_system& system, const environment_ptr& env,
                                          const devices_config& config);

} // namespace troupe::actors::devices

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::plugin_registration>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::device_list>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::policies::devices::ledger>)
