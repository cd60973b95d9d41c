#include "actors/apiserver/sessions/proxy_fields.hpp"
#include <algorithm>
#include <initializer_list>

namespace troupe::actors::apiserver {

namespace {

using net::http::iequals;

bool one_of(std::string_view name, std::initializer_list<std::string_view> all) {
  return std::ranges::any_of(all, [&](auto each) { return iequals(name, each); });
}

/// Fields of one connection (RFC 9110 section 7.6.1), and those that the sender names as such.
bool is_of_connection(const net::http::headers& fields, std::string_view name) {
  return one_of(name, {"connection", "proxy-connection", "keep-alive", "proxy-authenticate", "proxy-authorization",
                       "te", "trailer", "transfer-encoding", "upgrade", "content-length", "expect"}) ||
         fields.has_token("connection", name);
}

/// What the API server reads to know the sender. A pod could use it in the sender's name.
bool is_credential(std::string_view name) {
  auto begins = [&](std::string_view start) {
    return name.size() > start.size() && iequals(name.substr(0, start.size()), start);
  };
  return iequals(name, "authorization") || begins("impersonate-") || begins("x-remote-");
}

/// A bearer token that browsers send as the protocol of a WebSocket.
std::string without_token(std::string_view protocols) {
  constexpr std::string_view token = "base64url.bearer.authorization.k8s.io.";
  std::string out;
  while (!protocols.empty()) {
    const auto comma = std::min(protocols.find(','), protocols.size());
    auto one = protocols.substr(0, comma);
    while (one.starts_with(' '))
      one.remove_prefix(1);
    if (!one.starts_with(token)) out.append(out.empty() ? "" : ", ").append(one);
    protocols.remove_prefix(std::min(comma + 1, protocols.size()));
  }
  return out;
}

} // namespace

net::http::headers request_fields_behind(const net::http::request& what, std::string_view uri, bool upgrade) {
  net::http::headers out;
  std::string forwarded;
  // A page has to come as text, for its links to be found.
  const bool page = what.fields.find("accept").find("text/html") != std::string_view::npos;
  for (auto [name, value] : what.fields) {
    if (is_of_connection(what.fields, name) || is_credential(name) || (page && iequals(name, "accept-encoding")))
      continue;
    if (iequals(name, "x-forwarded-for")) {
      forwarded.append(forwarded.empty() ? "" : ", ").append(value);
    } else if (iequals(name, "sec-websocket-protocol")) {
      if (auto rest = without_token(value); !rest.empty()) out.add(name, rest);
    } else if (!iequals(name, "x-forwarded-uri")) {
      out.add(name, value);
    }
  }
  if (what.peer) forwarded.append(forwarded.empty() ? "" : ", ").append(what.peer->address);
  if (!forwarded.empty()) out.add("X-Forwarded-For", forwarded);
  out.add("X-Forwarded-Uri", uri);
  out.add("Connection", upgrade ? "Upgrade" : "close");
  if (upgrade) out.add("Upgrade", what.fields.find("upgrade"));
  return out;
}

net::http::headers answer_fields_before(const net::http::headers& fields, const policies::routing::proxy_links& links,
                                        bool upgrade) {
  net::http::headers out;
  for (auto [name, value] : fields) {
    if (is_of_connection(fields, name) || iequals(name, "date") ||
        one_of(name, {"access-control-allow-credentials", "access-control-allow-headers",
                      "access-control-allow-methods", "access-control-allow-origin"}))
      continue;
    if (iequals(name, "location"))
      out.add(name, links.link(value));
    else
      out.add(name, value);
  }
  if (upgrade) {
    out.add("Connection", "Upgrade");
    out.add("Upgrade", fields.find("upgrade"));
  }
  return out;
}

} // namespace troupe::actors::apiserver
