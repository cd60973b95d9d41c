#include "policies/cloud_controller/provider_url.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::cloud {

tl::expected<provider_url, std::string> parse_provider_url(std::string_view text) {
  auto wrong = [text](std::string_view why) { return tl::unexpected(fmt::format("{} {}", text, why)); };
  provider_url out;
  out.tls = text.starts_with("https://");
  if (!out.tls && !text.starts_with("http://"))
    return wrong("must be builtin, none, external, or a URL such as https://provider.example:8443");
  auto rest = text.substr(text.find("//") + 2);
  if (std::ranges::any_of(rest, [](char c) { return c <= ' ' || c > '~'; }) || rest.find_first_of("@?#[") != rest.npos)
    return wrong("may contain only a host name or IPv4 address, a port and a path");
  auto authority = rest.substr(0, rest.find('/'));
  out.path = rest.substr(authority.size());
  while (out.path.ends_with('/'))
    out.path.pop_back();
  auto colon = authority.find(':');
  out.host = authority.substr(0, colon);
  if (out.host.empty()) return wrong("has no host");
  out.port = out.tls ? 443 : 80;
  if (colon != authority.npos) {
    auto digits = authority.substr(colon + 1);
    auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), out.port);
    if (error != std::errc{} || end != digits.data() + digits.size() || out.port == 0)
      return wrong("must have a port from 1 to 65535");
  }
  if (!out.tls && out.host != "localhost" && services::parse_ipv4(out.host).value_or(0) >> 24 != 127)
    return wrong("is not on this host, so it needs https://");
  return out;
}

} // namespace troupe::policies::cloud
