#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "policies/proxy/wireguard/mesh.hpp"
#include "policies/text/error.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::actors::wireguard {

struct device_job {
  policies::wireguard::peer_map present, wanted;
  std::vector<policies::network::ip_address> probes;
};

using device_actor = caf::typed_actor<
    /// Creates or repairs the device, and returns its state.
    caf::replies_to<read_atom>::with<policies::wireguard::device_state>,
    /// Changes the peers and sends the probes. The response is always true.
    caf::replies_to<write_atom, device_job>::with<bool>>;

struct device_config {
  std::string instance, node_ip;
  std::string key_file;                                 ///< Created if it is missing
  std::vector<policies::network::subnet> pods, cluster; ///< One for each family, the primary one first
};

/// The device outlives the actor and the process, so that pods stay reachable. `network::purge` removes it.
[[nodiscard]] device_actor spawn_device(caf::local_actor& parent, const environment& env, const device_config& config);

/// Fails with installation instructions if the `wg` command is missing.
[[nodiscard]] error_or<> check_tools();

} // namespace troupe::actors::wireguard

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::wireguard::device_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::policies::wireguard::device_state)
