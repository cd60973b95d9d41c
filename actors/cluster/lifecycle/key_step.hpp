#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// The node's part in a key rotation: it saves and loads the keys that its record asks for, and reports their version.
[[nodiscard]] step_ptr key_step();

// How a worker gets a certificate after the CA was rotated without it. `config` must outlive the tasks.

/// Saves a certificate from the current CA if the worker is behind, and returns whether it did. It tries no further
/// server after `deadline`. Throws a `command_error` if the node must join again.
task<bool> catch_up_at_start(node_context context, const cluster_config& config,
                             std::chrono::steady_clock::time_point deadline);

/// Whether the worker's keys were revoked, and it can join again with `join_text`. That is empty for LAN discovery.
task<bool> rejoins_after_revocation(node_context context, const cluster_config& config, std::string join_text);

/// Catches up while a running worker has no link.
[[nodiscard]] step_ptr catch_up_step();

} // namespace troupe::actors::cluster
