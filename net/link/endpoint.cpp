#include "net/link/endpoint.hpp"
#include "net/asio/guard.hpp"
#include "net/asio/operations.hpp"
#include "policies/text/ip.hpp"
#include <boost/asio/ip/v6_only.hpp>
#include <fmt/format.h>
#include <pthread.h>
#include <spdlog/spdlog.h>

namespace troupe::net::link {

namespace {

using asio::ip::tcp;
using boost::system::error_code;

error_or<tls::context> make_context(const credential& own) {
  const std::string http(http_protocol), aside(aside_protocol);
  auto made = tls::context::mutual({own.certificate_pem, own.key_pem, own.ca_pem, {http, aside}, {aside}});
  if (!made) return failure("invalid link credentials", made.error());
  return made;
}

} // namespace

/// One connect with its limit.
struct endpoint::attempt : std::enable_shared_from_this<attempt> {
  attempt(asio::io_context& io, std::function<void(error_or<connection_ptr>)> d)
      : socket(io), timer(io), done(std::move(d)) {}
  tcp::socket socket;
  asio::steady_timer timer;
  std::function<void(error_or<connection_ptr>)> done;
};

endpoint::endpoint(endpoint_config config, tls::context context, std::function<void(connection_ptr)> accepted)
    : config_(std::move(config)), accepted_(std::move(accepted)), work_(io_.get_executor()), acceptor_(io_),
      pause_(io_), context_(std::move(context)) {}

error_or<std::unique_ptr<endpoint>> endpoint::start(endpoint_config config,
                                                    std::function<void(connection_ptr)> accepted) {
  auto context = make_context(config.own);
  if (!context) return tl::make_unexpected(context.error());
  std::unique_ptr<endpoint> out(new endpoint(std::move(config), std::move(*context), std::move(accepted)));
  error_code error;
  auto where = asio::ip::make_address(out->config_.address, error);
  if (error) return failure(fmt::format("{} is not an IP address", out->config_.address));
  tcp::endpoint at(where, out->config_.port);
  auto& a = out->acceptor_;
  a.open(at.protocol(), error);
  if (!error) a.set_option(asio::socket_base::reuse_address(true), error);
  if (!error && where.is_v6()) a.set_option(asio::ip::v6_only(false), error);
  if (!error) a.bind(at, error);
  if (!error) a.listen(asio::socket_base::max_listen_connections, error);
  if (error)
    return failure(fmt::format("listen for other nodes on {}: {}; choose another port with --link-port",
                               text::join_host_port(out->config_.address, out->config_.port), error.message()));
  out->port_ = a.local_endpoint().port();
  out->accept();
  out->thread_ = std::thread([e = out.get()] {
    run_guarded("link", e->io_);
  });
  return out;
}

endpoint::~endpoint() { stop(); }

void endpoint::stop() {
  if (!thread_.joinable()) return;
  io_.stop();
  thread_.join();
  error_code ignored;
  acceptor_.close(ignored);
  strangers_.clear();
}

tls::context endpoint::context() {
  std::lock_guard guard(mutex_);
  return context_;
}

error_or<> endpoint::renew(const credential& own) {
  auto fresh = make_context(own);
  if (!fresh) return tl::make_unexpected(fresh.error());
  std::lock_guard guard(mutex_);
  context_ = std::move(*fresh);
  post_task(io_, [this, current = context_] {
    for (const auto& each : established_)
      if (const auto c = each.lock(); c && c->is_revoked_by(current)) c->close();
  });
  return {};
}

/// Remembers a connection for `renew`. Closes it and returns false if its CA was removed during the handshake.
bool endpoint::track(const connection_ptr& c) {
  if (c->is_revoked_by(context())) {
    c->close();
    return false;
  }
  std::erase_if(established_, [](const auto& each) { return each.expired(); });
  established_.push_back(c);
  return true;
}

void endpoint::accept() {
  start_accept(acceptor_, acceptor_.get_executor(), [this](error_code error, tcp::socket socket) {
    if (error == asio::error::operation_aborted) return;
    if (error) { // Out of descriptors, most likely: trying at once would only burn a core.
      spdlog::warn("link: accept_failed why=\"{}\"", error.message());
      return start_timer(pause_, std::chrono::milliseconds(200), [this] { accept(); });
    }
    guarded("link", [&] { welcome(std::move(socket)); });
    accept();
  });
}

void endpoint::welcome(tcp::socket socket) {
  if (*open_ >= config_.connections_max) return; // Closes it.
  if (strangers_.size() >= config_.strangers_max) {
    auto oldest = strangers_.extract(strangers_.begin());
    oldest.mapped()->close();
  }
  auto c = std::make_shared<connection>(std::move(socket), config_.silence, budget_);
  auto number = ++came_;
  strangers_.emplace(number, c);
  c->handshake(context(), tls::role::server, config_.handshake_limit,
               [this, c, number](std::optional<std::string> error) {
                 strangers_.erase(number);
                 if (error) spdlog::debug("link: refused why=\"{}\"", *error);
                 else if (track(c)) let_in(c);
               });
}

void endpoint::let_in(const connection_ptr& c) {
  if (*open_ >= config_.connections_max) return c->close();
  ++*open_;
  c->keep(std::shared_ptr<void>(nullptr, [open = open_](void*) { --*open; }));
  c->expect_settled(config_.hello_limit);
  accepted_(c);
}

void endpoint::dial(const std::string& address, std::uint16_t port,
                    std::function<void(error_or<connection_ptr>)> done) {
  post_task(io_, [this, address, port, done = std::move(done)]() mutable {
    error_code error;
    auto where = asio::ip::make_address(address, error);
    if (error) return done(failure(fmt::format("{} is not an IP address", address)));
    auto a = std::make_shared<attempt>(io_, std::move(done));
    start_timer(a->timer, config_.connect_limit, [a] {
      error_code ignored;
      a->socket.close(ignored);
    });
    const tcp::endpoint to(where, port);
    start_connect(a->socket, to, [this, a, address, port, protocol = to.protocol()](error_code e) {
      a->timer.cancel();
      if (e) {
        auto why = e == asio::error::operation_aborted ? std::string("timed out") : e.message();
        return a->done(failure(fmt::format("connect to {}: {}", text::join_host_port(address, port), why)));
      }
      // As a socket that is new to the event loop: one that has connected tells with each wait that it could write.
      tcp::socket fresh(io_, protocol, a->socket.release());
      auto c = std::make_shared<connection>(std::move(fresh), config_.silence, budget_);
      c->handshake(context(), tls::role::client, config_.handshake_limit,
                   [this, a, c](std::optional<std::string> failed) {
                     if (failed) return a->done(tl::make_unexpected(*failed));
                     if (!track(c)) return a->done(failure("the peer's CA is not trusted"));
                     c->expect_settled(config_.hello_limit);
                     a->done(c);
                   });
    });
  });
}

} // namespace troupe::net::link
