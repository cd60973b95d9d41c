#include "net/curl/url.hpp"
#include <curl/curl.h>
#include <fmt/format.h>

namespace troupe::net::curl {

std::string origin_of(const http::url& url) {
  const auto host = url.host.find(':') == std::string::npos ? url.host : "[" + url.host + "]";
  const auto port = url.port == (url.tls ? 443 : 80) ? std::string() : fmt::format(":{}", url.port);
  return fmt::format("{}://{}{}", url.tls ? "https" : "http", host, port);
}

bool is_redirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

std::optional<http::url> redirect_target(const http::url& from, std::string_view location) {
  // An absolute URL is often signed, so it must not be normalized.
  if (auto absolute = http::parse_url(location)) return absolute;
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parts(curl_url(), curl_url_cleanup);
  char* text = nullptr;
  if (location.empty() || curl_url_set(parts.get(), CURLUPART_URL, text_of(from).c_str(), 0) != CURLUE_OK ||
      curl_url_set(parts.get(), CURLUPART_URL, std::string(location).c_str(), CURLU_URLENCODE | CURLU_ALLOW_SPACE) !=
          CURLUE_OK ||
      curl_url_get(parts.get(), CURLUPART_URL, &text, 0) != CURLUE_OK)
    return std::nullopt;
  const std::unique_ptr<char, decltype(&curl_free)> owner(text, curl_free);
  return http::parse_url(text);
}

} // namespace troupe::net::curl
