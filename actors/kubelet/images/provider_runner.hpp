#pragma once
#include "actors/kubelet/images/registry_access.hpp"

namespace troupe::actors::kubelet {

/// Runs one credential provider on its own thread, so that a slow provider delays only the images that it matches.
/// It reports the cause of a failure as a health problem.
using provider_runner_actor =
    caf::typed_actor<caf::replies_to<read_atom, shared<pull_order>>::with<shared<found_logins>>>;

/// `directory` has the provider's binary.
[[nodiscard]] provider_runner_actor spawn_provider_runner(caf::actor_system& system, const environment_ptr& env,
                                                          const policies::oci::credential_provider& provider,
                                                          const std::string& directory);

} // namespace troupe::actors::kubelet
