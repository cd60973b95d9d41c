#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/credential_providers.hpp"
#include "actors/runtime/interface/messages.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// What the node itself knows about registries; blocks.
using registry_access_actor = caf::typed_actor<
    /// Users of the registry of an image, for pods whose own Secrets do not open it: from `config.json` in the data
    /// directory, docker's files of root, and programs of the node.
    caf::replies_to<read_atom, std::string>::with<shared<std::vector<runtime::credentials>>>,
    /// The record of who may use which image (policies/kubelet/images/image_access), and its next version.
    caf::replies_to<load_atom>::with<std::string>, caf::reacts_to<write_atom, std::string>>;

struct registry_access_config {
  std::string data_dir;
  /// A CredentialProviderConfig, and where its programs lie; empty: there are none.
  std::string providers_file, providers_dir;
  std::string auth_file{}; ///< An additional config.json; may be empty
};

struct registry_access_state {
  static inline const char* name = "registry_access";

  [[nodiscard]] std::vector<runtime::credentials> logins(const std::string& image);

  environment_ptr env;
  registry_access_config config;
  health::reporter problems;
  runtime::credential_providers providers;
};
/// `spawn_blocking(system, *env, registry_access, env, config)`.
registry_access_actor::behavior_type registry_access(stateful<registry_access_state, registry_access_actor::base>* self,
                                                     environment_ptr env, registry_access_config config);

} // namespace troupe::actors::kubelet
