#pragma once
#include "net/curl/request.hpp"
#include <optional>

namespace troupe::net::curl {

/// "https://example.com:8443"; a default port is omitted.
[[nodiscard]] std::string origin_of(const http::url& url);
[[nodiscard]] inline std::string text_of(const http::url& url) { return origin_of(url) + url.target; }

constexpr int redirects_max = 10;
[[nodiscard]] bool is_redirect(int status);
/// Resolves a Location header against the URL of its request. Returns nothing unless the result is an http(s) URL.
[[nodiscard]] std::optional<http::url> redirect_target(const http::url& from, std::string_view location);

} // namespace troupe::net::curl
