#include "net/curl/url.hpp"
#include "net/curl/library.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>
#include <fmt/format.h>

namespace troupe::net::curl {

namespace {

namespace ip = boost::asio::ip;

std::optional<ip::address> address_in(const std::string& text) {
  boost::system::error_code malformed;
  const auto address = ip::make_address(text, malformed);
  return malformed ? std::nullopt : std::optional(address);
}

bool in_network(const ip::address& address, const std::string& network) {
  boost::system::error_code malformed;
  if (address.is_v4()) {
    auto range = ip::make_network_v4(network, malformed);
    return !malformed && range.canonical() == ip::network_v4(address.to_v4(), range.prefix_length()).canonical();
  }
  auto range = ip::make_network_v6(network, malformed);
  return !malformed && range.canonical() == ip::network_v6(address.to_v6(), range.prefix_length()).canonical();
}

/// An entry of NO_PROXY is "*", a CIDR, an address, ".example.com" (its subdomains) or "example.com" (also the domain
/// itself). The last three may have a port.
bool excludes(std::string entry, const std::string& host, std::uint16_t port) {
  if (entry == "*") return true;
  const auto address = address_in(host);
  if (entry.find('/') != std::string::npos) return address && in_network(*address, entry);
  if (const auto colon = entry.rfind(':'); colon != std::string::npos && !entry.ends_with(']') && !address_in(entry)) {
    if (entry.substr(colon + 1) != std::to_string(port)) return false;
    entry.resize(colon);
  }
  if (entry.starts_with('[') && entry.ends_with(']')) entry = entry.substr(1, entry.size() - 2);
  if (address) return address == address_in(entry);
  if (entry.starts_with("*.")) entry.erase(0, 1);
  return !entry.empty() && (entry == host || host.ends_with(entry.starts_with('.') ? entry : "." + entry));
}

} // namespace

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
  if (!load_library()) return std::nullopt;
  const std::unique_ptr<CURLU, decltype(curl_url_cleanup)> parts(curl_url(), curl_url_cleanup);
  char* text = nullptr;
  if (location.empty() || curl_url_set(parts.get(), CURLUPART_URL, text_of(from).c_str(), 0) != CURLUE_OK ||
      curl_url_set(parts.get(), CURLUPART_URL, std::string(location).c_str(), CURLU_URLENCODE | CURLU_ALLOW_SPACE) !=
          CURLUE_OK ||
      curl_url_get(parts.get(), CURLUPART_URL, &text, 0) != CURLUE_OK)
    return std::nullopt;
  const std::unique_ptr<char, decltype(curl_free)> owner(text, curl_free);
  return http::parse_url(text);
}

std::string proxy_for(const http::url& server, const std::function<std::string(const char*)>& variable) {
  const auto either = [&](const char* upper, const char* lower) {
    auto found = variable(upper);
    return found.empty() ? variable(lower) : found;
  };
  auto proxy = server.tls ? either("HTTPS_PROXY", "https_proxy") : either("HTTP_PROXY", "http_proxy");
  if (proxy.empty()) return {};
  const auto host = text::lower(server.host);
  if (const auto address = address_in(host); host == "localhost" || (address && address->is_loopback())) return {};
  const auto excluded = text::lower(either("NO_PROXY", "no_proxy"));
  for (std::size_t end = 0; end < excluded.size();) {
    const auto begin = excluded.find_first_not_of(", \t", end);
    if (begin == std::string::npos) break;
    end = std::min(excluded.find_first_of(", \t", begin), excluded.size());
    if (excludes(excluded.substr(begin, end - begin), host, server.port)) return {};
  }
  // Go lets a SOCKS proxy resolve the name, which libcurl calls socks5h.
  if (proxy.starts_with("socks5://")) return proxy.insert(6, "h");
  return proxy.find("://") == std::string::npos ? "http://" + proxy : proxy;
}

} // namespace troupe::net::curl
