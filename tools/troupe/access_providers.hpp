#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/apiserver/authentication/providers.hpp"

namespace CLI {
class App;
}

namespace troupe::tools {

/// kube-apiserver's flags for OpenID Connect and for the webhooks of authentication and authorization.
void declare_access_providers(CLI::App& app, actors::cluster::access_config& c);

/// Reads the files that they name. Null if no flag is given; the error is for people.
[[nodiscard]] tl::expected<std::shared_ptr<const policies::authentication::providers>, std::string>
read_access_providers(const actors::cluster::access_config& c);

} // namespace troupe::tools
