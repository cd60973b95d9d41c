#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/task.hpp"
#include <caf/node_id.hpp>

namespace troupe::actors::watch_cache {

/// Whether the link to that process has a backlog. Data that can wait should then stay in the cache, where all nodes
/// share it, and leave the link to requests.
[[nodiscard]] bool has_link_backlog(const actor_core& self, const caf::node_id& process);

/// Returns true when the backlog is gone or the link is closed, and false after `timeout`.
task<bool> wait_for_link(actor_core& self, caf::node_id process, caf::timespan timeout);

} // namespace troupe::actors::watch_cache
