#pragma once
#include "actors/kubelet/context.hpp"

namespace troupe::actors::kubelet {

struct backup_hook {
  std::string label{}, container{}; ///< A name for errors, and the container's ID
  std::vector<std::string> command{};
  std::chrono::milliseconds timeout{};
};

/// Runs one hook and exits. It is a separate actor, so a canceled job does not have to wait for a tenant's command.
using backup_hook_actor = caf::typed_actor<
    /// Responds when the command has ended. A failed command is `runtime_failed` with a text for the user.
    caf::reacts_to<run_atom>>;

/// The command waits until `previous` has exited, which keeps a post hook behind the pre hook that it undoes.
/// `previous` may be null.
[[nodiscard]] backup_hook_actor spawn_backup_hook(caf::local_actor& parent, node_context_ptr node, backup_hook hook,
                                                  backup_hook_actor previous);

} // namespace troupe::actors::kubelet
