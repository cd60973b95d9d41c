#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/credential_providers.hpp"
#include "actors/runtime/interface/messages.hpp"
#include "policies/kubelet/images/image_access.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <stop_token>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// An image that a pod needs, and the pod's credentials.
struct pull_order {
  std::string image;
  std::vector<policies::node::pull_login> logins; ///< From its Secrets
  bool named = false;                             ///< The local image has exactly this name.
  std::string waiter = {};                        ///< Identifies the pod's container, so that it can stop waiting.
  std::string ns = {};
  policies::oci::pull_account account = {}; ///< Set only if a provider with `tokenAttributes` matches the image.
  std::stop_token stop = {};                ///< The puller sets it when it starts the pull.
};

struct found_logins {
  std::vector<policies::node::pull_login> items{};
};

[[nodiscard]] found_logins matching_logins(std::vector<policies::oci::registry_login> all, const pull_order& order);

/// Credential providers that have `tokenAttributes`.
struct token_providers {
  std::vector<policies::oci::credential_provider> items{};
};

/// What the puller needs before it handles its first request.
struct registry_startup {
  std::string image_access{};
  std::vector<policies::oci::credential_provider> providers{};
};

/// What the node itself knows about registries; blocks.
using registry_access_actor = caf::typed_actor<
    /// Users of the registry of an image, for pods whose own Secrets do not open it: from `config.json` in the data
    /// directory and docker's files of root.
    caf::replies_to<read_atom, shared<pull_order>>::with<shared<found_logins>>,
    /// The record of who may use which image (policies/kubelet/images/image_access), and its next version.
    caf::replies_to<load_atom>::with<shared<registry_startup>>, caf::reacts_to<write_atom, std::string>>;

struct registry_access_config {
  std::string data_dir;
  /// A CredentialProviderConfig, and where its programs lie; empty: there are none.
  std::string providers_file, providers_dir;
  std::string auth_file{}; ///< An additional config.json; may be empty
};

struct registry_access_state {
  static inline const char* name = "registry_access";

  [[nodiscard]] found_logins logins(const pull_order& order);

  registry_access_config config;
  health::reporter problems;
  std::vector<policies::oci::credential_provider> providers;
};
/// `spawn_blocking(system, *env, registry_access, config)`.
registry_access_actor::behavior_type registry_access(stateful<registry_access_state, registry_access_actor::base>* self,
                                                     registry_access_config config);

/// Runs one credential provider on its own thread, so that a slow provider delays only the images that it matches.
/// It reports the cause of a failure as a health problem.
using provider_runner_actor =
    caf::typed_actor<caf::replies_to<read_atom, shared<pull_order>>::with<shared<found_logins>>>;

/// `directory` has the provider's binary.
[[nodiscard]] provider_runner_actor spawn_provider_runner(caf::actor_system& system, const environment_ptr& env,
                                                          const policies::oci::credential_provider& provider,
                                                          const std::string& directory);

} // namespace troupe::actors::kubelet

// These stay between the actors of one kubelet.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::pull_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::pull_order>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::found_logins)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::found_logins>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::token_providers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::token_providers>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::registry_startup)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::registry_startup>)
