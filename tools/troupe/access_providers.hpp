#pragma once
#include "actors/apiserver/settings.hpp"
#include "policies/apiserver/authentication/providers.hpp"

namespace troupe::tools {

/// Reads the files that the flags for OpenID Connect and webhooks name. Returns null if no flag is given.
[[nodiscard]] tl::expected<std::shared_ptr<const policies::authentication::providers>, std::string>
read_access_providers(const actors::apiserver::access_options& c);

} // namespace troupe::tools
