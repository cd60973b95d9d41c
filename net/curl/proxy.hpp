#pragma once
#include "net/http/target.hpp"
#include <functional>
#include <string>

namespace troupe::net::curl {

/// The URL of the proxy for a server, or an empty string for a direct connection. Reads HTTPS_PROXY, HTTP_PROXY and
/// NO_PROXY, also in lower case, by Go's rules, which differ from libcurl's. Loopback is never proxied.
[[nodiscard]] std::string proxy_for(const http::url& server, const std::function<std::string(const char*)>& variable);

} // namespace troupe::net::curl
