#pragma once
#include "actors/controller_manager/bindings.hpp"
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::controller {

void declare_settings(settings::table& table);

[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory,
                                       const reloadable<std::string>& authority_pem);

struct signer_parts {
  token_maker tokens;                          ///< If null, token Secrets are not filled.
  controllers::certificate_maker certificates; ///< If empty, signing requests are not signed.
  std::vector<std::string> server_names; ///< A kubelet must not get a certificate for these names of the API server.
};

/// Returns the controllers that need the cluster's keys. Every API server runs them, and the first write wins.
[[nodiscard]] child_list make_signers(const process_config& host, const environment_ptr& env,
                                      const directory::directory_actor& directory,
                                      const reloadable<std::string>& authority_pem, const signer_parts& parts);

} // namespace troupe::actors::controller
