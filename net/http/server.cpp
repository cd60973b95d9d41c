#include "net/http/server.hpp"
#include "net/http/connection.hpp"
#include "net/http/h1_session.hpp"
#include "net/http/h2_session.hpp"
#include "net/http/listener.hpp"
#include "net/http/server_core.hpp"
#include <spdlog/spdlog.h>

namespace troupe::net::http {

namespace {

peer remote_peer(const connection& link) {
  peer out;
  boost::system::error_code error;
  const auto remote = link.socket().remote_endpoint(error);
  if (error) return out;
  auto address = remote.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    address = boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6());
  out.address = address.to_string();
  out.port = remote.port();
  return out;
}

/// The driver of an accepted connection until its handshake is done: then HTTP/2 or HTTP/1.1 takes its place, as ALPN
/// says; without ALPN it is HTTP/1.1.
class negotiation final : public driver {
public:
  negotiation(connection& link, std::shared_ptr<server_core> core) : link_(link), core_(std::move(core)) {}

  void opened() override;
  void received(std::string_view) override {}
  void peer_ended() override { link_.end(ending::peer_closed); }
  void deadline_passed() override { link_.end(ending::timed_out); }
  void closed(ending why) override;
  void retire() override { link_.end(ending::finished); }

private:
  connection& link_;
  std::shared_ptr<server_core> core_;
};

} // namespace

void negotiation::opened() {
  auto who = std::make_shared<http::peer>(remote_peer(link_));
  who->tls = link_.transport().secure();
  who->certificate = link_.transport().peer();
  if (link_.account() && who->certificate.verified)
    link_.account()->identify("certificate " + who->certificate.common_name);
  std::unique_ptr<driver> next;
  if (link_.transport().alpn() == "h2") next = std::make_unique<h2_session>(link_, core_, std::move(who));
  else next = std::make_unique<h1_session>(link_, core_, std::move(who));
  auto& session = *next;
  link_.replace(std::move(next));  // We live on until the end of the step.
  session.opened();
}

void negotiation::closed(ending why) {
  core_->counters.handshake_failures.fetch_add(1, std::memory_order_relaxed);
  spdlog::debug("http: handshake {}: {}", why == ending::timed_out ? "timed out" : "failed", link_.transport().error());
}

struct server::impl {
  std::shared_ptr<server_core> core = std::make_shared<server_core>();
  std::unique_ptr<listener> door;
};

error_or<std::unique_ptr<server>> server::start(server_config config, handler on_request) {
  auto made = std::make_unique<impl>();
  auto core = made->core;
  core->config = std::move(config);
  core->on_request = std::move(on_request);
  const auto& given = core->config;
  if (given.limits.handled_bytes_max > 0) core->bodies = std::make_shared<body_queue>(given.limits.handled_bytes_max);
  if (const auto& limits = given.limits; limits.connection_bytes_max > 0)
    core->connections = std::make_shared<connection_budget>(limits.connection_bytes_max, limits.connections_max);
  listener_config where;
  where.address = given.address;
  where.port = given.port;
  where.listens = given.listens;
  where.tls = given.tls;
  where.threads = given.threads;
  where.connections_max = given.limits.connections_max;
  where.handshake_timeout = given.limits.handshake_timeout;
  where.write_timeout = given.limits.write_timeout;
  auto door = listener::start(where, [core](connection& link) {
    if (core->connections) link.set_account(core->connections->open(link, remote_peer(link).address));
    return std::make_unique<negotiation>(link, core);
  });
  if (!door) return tl::unexpected(door.error());
  made->door = std::move(*door);
  return std::unique_ptr<server>(new server(std::move(made)));
}

server::server(std::unique_ptr<impl> made) : impl_(std::move(made)) {}
server::~server() { stop(); }

std::uint16_t server::port() const noexcept { return impl_->door->port(); }

void server::use(tls::context context) { impl_->door->use(std::move(context)); }

void server::disconnect_token_clients(std::chrono::milliseconds grace) { impl_->door->disconnect_token_clients(grace); }

void server::adopt(int descriptor, peer who) {
  impl_->door->adopt(descriptor, [core = impl_->core, who = std::make_shared<const peer>(std::move(who))](
                                     connection& link) { return std::make_unique<h1_session>(link, core, who); });
}

server_metrics server::metrics() const noexcept {
  const auto& from = impl_->core->counters;
  const auto& door = *impl_->door;
  server_metrics now;
  now.connections = door.counts().connections;
  now.accepted = door.counts().accepted;
  now.refused = door.counts().refused;
  now.bytes_in = door.wire().in;
  now.bytes_out = door.wire().out;
  now.requests_in_flight = from.requests_in_flight;
  now.buffered_bytes = from.buffered_bytes + from.strangers_bytes;
  now.handshake_failures = from.handshake_failures;
  now.requests = from.requests;
  now.bad_requests = from.bad_requests;
  now.timeouts = from.timeouts;
  now.slow_streams_closed = from.slow_streams_closed;
  if (const auto& budget = impl_->core->connections) now.evictions = budget->evictions();
  return now;
}

bool server::drain(std::chrono::milliseconds deadline) {
  impl_->core->draining = true;
  return impl_->door->drain(deadline);
}

void server::stop() {
  impl_->core->draining = true;
  impl_->door->stop();
}

} // namespace troupe::net::http
