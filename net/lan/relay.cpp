#include "net/lan/relay.hpp"
#include "net/asio/operations.hpp"
#include <algorithm>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/write.hpp>
#include <spdlog/spdlog.h>

namespace troupe::net::lan {

namespace asio = boost::asio;
using boost::system::error_code;

class relay_port : public std::enable_shared_from_this<relay_port> {
public:
  virtual ~relay_port() = default;
  /// Does nothing if it is open.
  virtual error_code open() = 0;
  virtual void close() = 0;
  relay_rule rule;

protected:
  [[nodiscard]] bool lets_in(const asio::ip::address& client) const {
    const address from = client.to_v6().to_bytes();
    return !rule.sources ||
           std::ranges::any_of(*rule.sources, [&](auto& span) { return span.first <= from && from <= span.second; });
  }
  template <class Socket> error_code bind(Socket& socket) const {
    const typename Socket::endpoint_type at(asio::ip::address_v6(rule.at), rule.port);
    error_code error, ignored;
    socket.open(at.protocol(), error);
    if (!error && !rule.udp) socket.set_option(asio::socket_base::reuse_address(true), error);
    if (!error) socket.bind(at, error);
    if (error)
      socket.close(ignored);
    else
      ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
    return error;
  }
};

namespace {

using asio::ip::tcp, asio::ip::udp;

struct relayed_connection : std::enable_shared_from_this<relayed_connection> {
  relayed_connection(tcp::socket accepted, std::shared_ptr<void> counted)
      : client(std::move(accepted)), server(client.get_executor()), count(std::move(counted)) {}

  void start(const tcp::endpoint& target) {
    start_connect(server, target, [this, alive = shared_from_this()](error_code error) {
      if (error) return;
      for (auto* socket : {&client, &server}) {
        socket->set_option(tcp::no_delay(true), error);
        socket->set_option(asio::socket_base::keep_alive(true), error);
        ::fcntl(socket->native_handle(), F_SETFD, FD_CLOEXEC);
      }
      copy(client, server, upstream);
      copy(server, client, downstream);
    });
  }
  /// One direction may end while the other goes on.
  void copy(tcp::socket& from, tcp::socket& to, std::array<char, 16384>& buffer) {
    from.async_read_some(asio::buffer(buffer), [&, alive = shared_from_this()](error_code error, std::size_t size) {
      if (error == asio::error::eof) return void(to.shutdown(tcp::socket::shutdown_send, error));
      if (error) return abort();
      asio::async_write(to, asio::buffer(buffer, size), [&, alive](const error_code& failed, std::size_t) {
        failed ? abort() : copy(from, to, buffer);
      });
    });
  }
  void abort() {
    error_code ignored;
    client.close(ignored);
    server.close(ignored);
  }

  tcp::socket client, server;
  std::shared_ptr<void> count;
  std::array<char, 16384> upstream, downstream;
};

class stream_port final : public relay_port {
public:
  explicit stream_port(asio::io_context& io) : acceptor_(io), pause_(io) {}

  error_code open() override {
    if (acceptor_.is_open()) return {};
    auto error = bind(acceptor_);
    if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
    error ? close() : accept();
    return error;
  }
  void close() override {
    error_code ignored;
    acceptor_.close(ignored);
  }

private:
  void accept() {
    const auto alive = shared_from_this();
    start_accept(acceptor_, acceptor_.get_executor(), [this, alive](error_code error, tcp::socket client) {
      if (!acceptor_.is_open()) return;
      // Without free descriptors, an immediate retry would fail again.
      if (error) return start_timer(pause_, std::chrono::milliseconds(100), [this, alive] { accept(); });
      const auto from = client.remote_endpoint(error);
      if (!error && lets_in(from.address()) && static_cast<std::size_t>(count_.use_count()) <= relay::clients_max)
        std::make_shared<relayed_connection>(std::move(client), count_)
            ->start({asio::ip::address_v4(rule.target), rule.port});
      accept();
    });
  }

  tcp::acceptor acceptor_;
  asio::steady_timer pause_;
  std::shared_ptr<void> count_ = std::make_shared<char>(); ///< each connection has a copy
};

/// Each client has a socket of its own towards the target, until it has been silent for a while.
class datagram_port final : public relay_port {
public:
  explicit datagram_port(asio::io_context& io) : socket_(io), sweep_(io) {}

  error_code open() override {
    if (socket_.is_open()) return {};
    auto error = bind(socket_);
    if (!error) socket_.non_blocking(true, error);
    error ? close() : receive();
    return error;
  }
  void close() override {
    error_code ignored;
    socket_.close(ignored);
    sweep_.cancel();
    flows_.clear();
  }

private:
  struct flow {
    udp::socket socket;
    bool used = true; ///< since the last sweep
  };

  void receive() {
    socket_.async_wait(udp::socket::wait_read, [this, alive = shared_from_this()](error_code error) {
      if (error || !socket_.is_open()) return;
      udp::endpoint client;
      const auto size = socket_.receive_from(asio::buffer(buffer_), client, 0, error);
      if (auto* to = !error && lets_in(client.address()) ? flow_of(client) : nullptr) {
        to->used = true;
        to->socket.send(asio::buffer(buffer_, size), 0, error);
      }
      receive();
    });
  }
  flow* flow_of(const udp::endpoint& client) {
    if (auto found = flows_.find(client); found != flows_.end()) return &found->second;
    if (flows_.size() >= relay::clients_max) return nullptr;
    udp::socket towards(socket_.get_executor());
    error_code error;
    towards.connect({asio::ip::address_v4(rule.target), rule.port}, error);
    if (!error) towards.non_blocking(true, error);
    if (error) return nullptr;
    ::fcntl(towards.native_handle(), F_SETFD, FD_CLOEXEC);
    if (flows_.empty()) sweep_later();
    auto& made = flows_.emplace(client, flow{std::move(towards)}).first->second;
    answer(client, made);
    return &made;
  }
  void answer(const udp::endpoint& client, flow& of) {
    of.socket.async_wait(udp::socket::wait_read, [this, client, alive = shared_from_this()](error_code error) {
      auto found = flows_.find(client);
      if (error || found == flows_.end()) return;
      const auto size = found->second.socket.receive(asio::buffer(buffer_), 0, error);
      if (!error) socket_.send_to(asio::buffer(buffer_, size), client, 0, error);
      found->second.used = true;
      answer(client, found->second);
    });
  }
  void sweep_later() {
    start_timer(sweep_, std::chrono::seconds(30), [this, alive = shared_from_this()] {
      std::erase_if(flows_, [](auto& each) { return !each.second.used; });
      for (auto& [client, each] : flows_)
        each.used = false;
      if (!flows_.empty()) sweep_later();
    });
  }

  udp::socket socket_;
  asio::steady_timer sweep_;
  std::map<udp::endpoint, flow> flows_;
  std::array<char, 65536> buffer_;
};

} // namespace

relay::~relay() {
  for (auto& [key, port] : ports_)
    port->close();
}

void relay::set(const std::vector<relay_rule>& rules) {
  auto before = std::exchange(ports_, {});
  for (auto& rule : rules) {
    const std::tuple key(rule.at, rule.udp, rule.port);
    if (ports_.contains(key)) continue;
    if (auto kept = before.extract(key)) {
      kept.mapped()->rule = rule;
      ports_.insert(std::move(kept));
      continue;
    }
    auto& port = ports_[key];
    if (rule.udp)
      port = std::make_shared<datagram_port>(io_);
    else
      port = std::make_shared<stream_port>(io_);
    port->rule = rule;
    if (auto error = port->open())
      spdlog::warn("lan: port_closed address={} port={} error=\"{}\"", asio::ip::address_v6(rule.at).to_string(),
                   rule.port, error.message());
  }
  for (auto& [key, port] : before)
    port->close();
}

void relay::open_missing() {
  for (auto& [key, port] : ports_)
    std::ignore = port->open();
}

} // namespace troupe::net::lan
