#pragma once
#include "actors/apiserver/settings.hpp"
#include "policies/apiserver/authentication/providers.hpp"
#include "policies/text/error.hpp"
#include <functional>

namespace troupe::actors::cluster {

/// Returns the server and the token of a kubeconfig file. The parser belongs to the command-line client.
using webhook_reader = std::function<error_or<policies::authentication::review_webhook>(const std::string& file)>;

/// Reads the files that the flags for OpenID Connect and webhooks name. Returns null if no flag is given.
[[nodiscard]] error_or<std::shared_ptr<const policies::authentication::providers>>
read_access_providers(const apiserver::access_options& c, const webhook_reader& read_kubeconfig);

} // namespace troupe::actors::cluster
