#include "net/streams/port_forward.hpp"
#include "net/http/target.hpp"
#include "net/streams/channel_forward.hpp"
#include "net/streams/forward_session.hpp"
#include "net/streams/spdy_streams.hpp"
#include "net/websocket/handshake.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::net::streams {

namespace {
constexpr std::string_view raw_protocol = "portforward.k8s.io";
constexpr std::string_view tunnelled_protocol = "SPDY/3.1+portforward.k8s.io";
/// Each port has two channels, and the name of the last one is still a letter in the base64 protocol.
constexpr std::size_t ports_max = 37;

/// Of `ports=80,81&ports=82`; the words are those of Kubernetes.
tl::expected<std::vector<std::uint16_t>, refusal> ports_of(std::string_view query) {
  std::vector<std::uint16_t> out;
  for (const auto& [name, value] : http::parse_query(query)) {
    if (name != "ports") continue;
    for (const auto item : text::split(value, ',')) {
      const auto port = text::parse_integer<std::uint16_t>(item);
      if (!port) return tl::unexpected(refusal{400, fmt::format("unable to parse \"{}\" as a port", item)});
      if (*port == 0) return tl::unexpected(refusal{400, fmt::format("port \"{}\" must be > 0", item)});
      out.push_back(*port);
    }
  }
  if (out.empty()) return tl::unexpected(refusal{400, "query parameter \"port\" is required"});
  if (out.size() > ports_max) return tl::unexpected(refusal{400, "too many ports"});
  return out;
}

} // namespace

tl::expected<void, refusal> accept_port_forward(const http::request& what, const http::responder& answer,
                                                forward_acceptor acceptor) {
  std::shared_ptr<spdy::session> session;
  if (websocket::wants_upgrade(what)) {
    auto agreed = websocket::accept(what, {tunnelled_protocol, websocket::v4_name, websocket::v4_base64_name});
    if (!agreed) return tl::unexpected(refusal{agreed.error().status, std::move(agreed.error().message)});
    const bool tunnelled = agreed->protocol == tunnelled_protocol;
    auto ports = tunnelled ? std::vector<std::uint16_t>() : ports_of(what.query);
    if (!ports) return tl::unexpected(std::move(ports.error()));
    auto link = answer.upgrade(std::move(agreed->answer));
    if (!link) return tl::unexpected(refusal{400, "unable to upgrade the connection"});
    if (!tunnelled) {
      const auto protocol =
          websocket::parse_channel_protocol(agreed->protocol).value_or(websocket::channel_protocol::v4);
      std::make_shared<channel_forward>(std::move(link), protocol, std::move(*ports), std::move(acceptor))->start();
      return {};
    }
    auto socket = websocket::session::open(std::move(link), {});
    session = spdy::session::open(std::make_shared<tunnel>(std::move(socket)), spdy::role::server);
  } else {
    auto accepted = accept_spdy(what, answer, {raw_protocol});
    if (!accepted) return tl::unexpected(std::move(accepted.error()));
    session = std::move(*accepted);
  }
  std::make_shared<forward_session>(std::move(session), std::move(acceptor))->start();
  return {};
}

} // namespace troupe::net::streams
