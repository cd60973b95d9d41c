#pragma once
#include "net/curl/request.hpp"
#include "net/http/target.hpp"
#include <functional>
#include <optional>
#include <string>

namespace troupe::net::curl {

/// "https://example.com:8443"; a default port is omitted.
[[nodiscard]] std::string origin_of(const http::url& url);
[[nodiscard]] inline std::string text_of(const http::url& url) { return origin_of(url) + url.target; }

constexpr int redirects_max = 10;
[[nodiscard]] bool is_redirect(int status);
/// Resolves a Location header against the URL of its request. Returns nothing unless the result is an http(s) URL.
[[nodiscard]] std::optional<http::url> redirect_target(const http::url& from, std::string_view location);

/// The URL of the proxy for a server, or an empty string for a direct connection. Reads HTTPS_PROXY, HTTP_PROXY and
/// NO_PROXY, also in lower case, by Go's rules, which differ from libcurl's. Loopback is never proxied.
[[nodiscard]] std::string proxy_for(const http::url& server, const std::function<std::string(const char*)>& variable);

} // namespace troupe::net::curl
