#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/proxy/services/messages.hpp"

namespace troupe::actors::proxy {

/// Writes the table that masquerades the traffic of this node's pods, unless the kernel has it. Returns whether it was
/// there. Blocks.
bool keep_masquerade(caf::local_actor& self, const proxy_config& config);

/// Spawns an actor that keeps this table for a kubelet whose process has no proxy to do so.
[[nodiscard]] any_actor spawn_masquerade(caf::local_actor& parent, const environment& env, const proxy_config& config);

} // namespace troupe::actors::proxy
