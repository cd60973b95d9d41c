#pragma once
#include "actors/kubelet/context.hpp"
#include <atomic>

namespace troupe::actors::kubelet {

struct backup_hook {
  std::string label{}, container{}; ///< A name for errors, and the container's ID
  std::vector<std::string> command{};
  std::chrono::milliseconds timeout{};
};

struct hook_result {
  std::string failure; ///< Read it only after `done` is set.
  std::atomic<bool> done{false};
};
using hook_result_ptr = std::shared_ptr<const hook_result>;

/// Runs a hook in its own actor, so that a canceled job does not have to wait for a tenant's command. The hook starts
/// when `previous` is done, which keeps a post hook behind the pre hook that it undoes. `previous` may be null.
[[nodiscard]] hook_result_ptr start_hook(caf::local_actor& parent, node_context_ptr node, backup_hook hook,
                                         hook_result_ptr previous);

} // namespace troupe::actors::kubelet
