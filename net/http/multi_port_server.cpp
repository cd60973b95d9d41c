#include "net/http/multi_port_server.hpp"
#include "net/asio/operations.hpp"
#include "net/http/loop.hpp"
#include "policies/text/address.hpp"
#include "policies/text/ip.hpp"
#include <boost/asio/ip/v6_only.hpp>
#include <fmt/format.h>
#include <future>
#include <map>
#include <mutex>

namespace troupe::net::http {

namespace {

/// Passes the connections of one port to the shared server. After `listen`, only the accepting thread uses it.
class port_acceptor : public std::enable_shared_from_this<port_acceptor> {
public:
  port_acceptor(boost::asio::io_context& context, server& to) : socket_(context), retry_(context), to_(to) {}

  error_or<std::uint16_t> listen(const std::string& address, std::uint16_t port) {
    constexpr int backlog = 128;
    boost::system::error_code error;
    const boost::asio::ip::tcp::endpoint endpoint(boost::asio::ip::make_address(address, error), port);
    if (!error) socket_.open(endpoint.protocol(), error);
    if (!error) socket_.set_option(boost::asio::socket_base::reuse_address(true), error);
    if (!error && endpoint.address().is_v6()) socket_.set_option(boost::asio::ip::v6_only(false), error);
    if (!error) socket_.bind(endpoint, error);
    if (!error) socket_.listen(backlog, error);
    if (!error) port_ = socket_.local_endpoint(error).port();
    if (!error) return port_;
    return failure(fmt::format("listen on {}: {}", text::join_host_port(address, port), error.message()));
  }

  void accept() {
    if (!socket_.is_open()) return;
    start_accept(socket_, socket_.get_executor(),
                 [me = shared_from_this()](boost::system::error_code error, tcp_socket client) {
                   // Without free descriptors, an immediate retry would spin.
                   if (error) return start_timer(me->retry_, std::chrono::milliseconds(100), [me] { me->accept(); });
                   me->accept();
                   // The peer's port has no other use here, so it selects the handler.
                   if (const int descriptor = client.release(error); !error)
                     me->to_.adopt(descriptor, peer{.address = {}, .port = me->port_, .certificate = {}});
                 });
  }

  void close() {
    boost::system::error_code ignored;
    socket_.close(ignored);
  }

private:
  boost::asio::ip::tcp::acceptor socket_;
  boost::asio::steady_timer retry_;
  server& to_;
  std::uint16_t port_ = 0;
};

} // namespace

struct multi_port_server::impl {
  void dispatch(request what, const responder& to) {
    server::handler handler;
    {
      const std::lock_guard lock(mutex);
      if (const auto found = handlers.find(what.peer->port); found != handlers.end()) handler = found->second;
    }
    if (handler)
      handler(std::move(what), to);
    else
      to.respond(404, {{"Connection", "close"}}, "");
  }

  std::string address;
  std::mutex mutex; ///< Guards `handlers`.
  std::map<std::uint16_t, server::handler> handlers;
  std::unique_ptr<server> shared;
  std::shared_ptr<loop> accepting = loop::start("http/accept");
  std::map<std::uint16_t, std::shared_ptr<port_acceptor>> acceptors;
};

error_or<std::unique_ptr<multi_port_server>> multi_port_server::start(server_config config) {
  auto state = std::make_unique<impl>();
  state->address = config.address;
  config.listens = false;
  auto started = server::start(std::move(config), [raw = state.get()](request what, const responder& to) {
    raw->dispatch(std::move(what), to);
  });
  if (!started) return failure(started.error());
  state->shared = std::move(*started);
  return std::unique_ptr<multi_port_server>(new multi_port_server(std::move(state)));
}

multi_port_server::multi_port_server(std::unique_ptr<impl> state) : impl_(std::move(state)) {}

multi_port_server::~multi_port_server() { impl_->accepting->stop(); }

error_or<std::uint16_t> multi_port_server::open(std::uint16_t port, server::handler on_request) {
  const auto acceptor = std::make_shared<port_acceptor>(impl_->accepting->context(), *impl_->shared);
  auto opened = acceptor->listen(impl_->address, port);
  if (!opened) return opened;
  {
    const std::lock_guard lock(impl_->mutex);
    impl_->handlers[*opened] = std::move(on_request);
  }
  impl_->acceptors[*opened] = acceptor;
  impl_->accepting->post([acceptor] { acceptor->accept(); });
  return opened;
}

void multi_port_server::close(std::uint16_t port) {
  const auto found = impl_->acceptors.extract(port);
  if (!found) return;
  const auto closed = std::make_shared<std::promise<void>>();
  const auto done = closed->get_future();
  const auto close_socket = [closed, acceptor = found.mapped()] {
    acceptor->close();
    closed->set_value();
  };
  if (impl_->accepting->post(close_socket)) done.wait();
  const std::lock_guard lock(impl_->mutex);
  impl_->handlers.erase(port);
}

} // namespace troupe::net::http
