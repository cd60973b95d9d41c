#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// The node's part in a key rotation: it saves and loads the keys that its record asks for, and reports their version.
[[nodiscard]] step_ptr key_step();

/// Makes all components use the files in `<data-dir>/pki`. The caller holds `node.loaded->try_lock()`.
void reload_keys(running_node& node);

} // namespace troupe::actors::cluster
