#pragma once
#include "actors/cloud_controller/interface.hpp"
#include "actors/framework/directory/interface.hpp"
#include "policies/cloud_controller/protocol.hpp"

namespace troupe::actors::cloud {

struct remote_config {
  policies::cloud::provider_url url;
  std::string ca_file;    ///< empty: the system's authorities
  std::string token_file; ///< read for each request, so that it can be replaced; empty: no token
};

/// Plays `cloud_provider` for a provider in another process: each operation is a POST of its request to
/// `<url>/v1/<operation>`.
[[nodiscard]] provider_actor spawn_remote_provider(caf::local_actor& parent,
                                                   const directory::directory_actor& directory,
                                                   const remote_config& config);

/// The answer in the provider's protocol for an answer in HTTP, which may be that of a proxy in between.
[[nodiscard]] std::string answer_of_http(int status, std::string_view retry_after, std::string body);

} // namespace troupe::actors::cloud
