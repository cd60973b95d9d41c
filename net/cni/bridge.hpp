#pragma once
#include "net/cni/plugin.hpp"
#include "policies/text/error.hpp"

/// Does the work of the bridge plugin for `bridge_config` without starting a process. The plugin can detach a pod that
/// these functions have attached, and the reverse. All calls block.
namespace troupe::net::cni {

/// After a failure, the caller must call `detach_from_bridge`.
[[nodiscard]] error_or<result> attach_to_bridge(const bridge_network& network, const attachment& to);
/// Succeeds if the pod is not attached. `to.netns` is empty if the namespace is gone.
[[nodiscard]] error_or<> detach_from_bridge(const bridge_network& network, const attachment& to);

} // namespace troupe::net::cni
