#include "actors/store/etcd/listener.hpp"
#include "net/certificates/certificate.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::actors::etcd {

error_or<endpoint> parse_endpoint(const std::string& text) {
  auto wrong = [&](const char* why) { return failure(fmt::format("cannot listen on '{}': {}", text, why)); };
  auto colon = text.rfind(':');
  if (colon == std::string::npos || text.find("://") != std::string::npos) return wrong("expected HOST:PORT");
  endpoint out;
  out.host = text.substr(0, colon);
  if (out.host.starts_with('[') && out.host.ends_with(']'))
    out.host = out.host.substr(1, out.host.size() - 2);
  else if (out.host.find(':') != std::string::npos)
    return wrong("an IPv6 address must be in brackets");
  if (out.host.empty()) return wrong("the host is missing");
  auto* end = text.data() + text.size();
  auto [at, error] = std::from_chars(text.data() + colon + 1, end, out.port);
  if (error != std::errc() || at != end) return wrong("the port must be a number from 0 to 65535");
  return out;
}

bool is_master(const std::string& certificate_pem) {
  auto facts = net::certificates::inspect(certificate_pem);
  if (!facts) return false;
  auto& groups = facts->organizations;
  return std::find(groups.begin(), groups.end(), "system:masters") != groups.end();
}

} // namespace troupe::actors::etcd
