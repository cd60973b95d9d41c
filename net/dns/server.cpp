#include "net/dns/server.hpp"
#include "net/asio/address.hpp"
#include "net/asio/guard.hpp"
#include "net/asio/operations.hpp"
#include <algorithm>
#include <array>
#include <boost/asio/ip/udp.hpp>
#include <fcntl.h>
#include <netinet/in.h>
#include <set>

namespace troupe::net::dns {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using boost::system::error_code;

bool client_budget::take(const text::ip_address& client) {
  auto found = taken_.find(client);
  if (found == taken_.end()) {
    if (each_ == 0) return false;
    taken_.emplace(client, 1);
    return true;
  }
  if (found->second >= each_) return false;
  ++found->second;
  return true;
}

void client_budget::give(const text::ip_address& client) {
  auto found = taken_.find(client);
  if (found != taken_.end() && --found->second == 0) taken_.erase(found);
}

struct server::core : std::enable_shared_from_this<core> {
  core(asio::io_context& context, const server_config& c, resolver r)
      : config(c), resolve(std::move(r)), socket(context), acceptor(context), pause(context),
        asking(c.client_in_flight_max), connected(c.client_connections_max) {}

  error_code open();
  error_code share(const server_sockets& other);
  [[nodiscard]] bool admits(const text::ip_address& client) const { return !config.admits || config.admits(client); }
  void receive();
  void datagram(std::size_t size);
  void accept();
  void close();

  server_config config;
  resolver resolve;
  udp::socket socket;
  tcp::acceptor acceptor;
  asio::steady_timer pause;
  std::set<std::shared_ptr<connection>> connections;
  std::array<std::uint8_t, 4096> buffer;
  udp::endpoint from;
  std::size_t in_flight = 0;
  client_budget asking, connected;
  bool closed = false, draining = false, is_shared = false;
  bool receiving = false, accepting = false; ///< An operation is pending on the socket.
};

/// One client over TCP: question after question (RFC 7766), each answered before the next is read.
class server::connection : public std::enable_shared_from_this<connection> {
public:
  connection(std::shared_ptr<core> c, tcp::socket s, const text::ip_address& client)
      : core_(std::move(c)), socket_(std::move(s)), timer_(socket_.get_executor()), client_(client) {}
  ~connection() { core_->connected.give(client_); }
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  void read() {
    if (core_->draining && is_idle()) return close();
    start_timer(timer_, core_->config.idle, [self = shared_from_this()] { self->close(); });
    start_read(socket_, asio::buffer(head_), [self = shared_from_this()](error_code e) {
      if (e) return self->close();
      self->answered_ = false;
      self->bytes_.resize(static_cast<std::size_t>(self->head_[0] << 8 | self->head_[1]));
      start_read(self->socket_, asio::buffer(self->bytes_),
                 [self](error_code failed) { failed ? self->close() : self->answer(); });
    });
  }
  /// A server may close a connection between queries, and the client then reconnects (RFC 7766, section 6.2.4).
  [[nodiscard]] bool is_idle() const {
    error_code gone;
    return answered_ && socket_.available(gone) == 0;
  }
  void close() {
    error_code ignored;
    timer_.cancel();
    socket_.close(ignored);
    core_->connections.erase(shared_from_this());
  }

private:
  void answer() {
    auto asked = decode(bytes_);
    if (!asked || asked->response) return close();
    if (auto bad = refusal(*asked)) return write(reply_to(*asked, *bad));
    core_->resolve(*asked, true, [self = shared_from_this()](message m) {
      self->write(m);
      if (const auto& observe = self->core_->config.on_response) observe(self->client_, m);
    });
  }
  void write(const message& m) {
    auto body = encode(m);
    bytes_ = {static_cast<std::uint8_t>(body.size() >> 8), static_cast<std::uint8_t>(body.size() & 255)};
    bytes_.insert(bytes_.end(), body.begin(), body.end());
    if (!socket_.is_open()) return;
    start_write(socket_, asio::buffer(bytes_), [self = shared_from_this()](error_code e) {
      self->answered_ = true;
      e ? self->close() : self->read();
    });
  }

  std::shared_ptr<core> core_;
  tcp::socket socket_;
  asio::steady_timer timer_;
  text::ip_address client_; ///< its share of the connections is taken
  std::array<std::uint8_t, 2> head_;
  std::vector<std::uint8_t> bytes_;
  bool answered_ = false;
};

std::optional<rcode> refusal(const message& asked) {
  if (asked.opcode != 0) return rcode::not_implemented;
  if (asked.questions.size() != 1) return rcode::format_error;
  if (asked.questions[0].klass != 1) return rcode::refused;
  return std::nullopt;
}

std::size_t datagram_room(const message& asked) {
  return std::clamp<std::size_t>(asked.udp_size.value_or(512), 512, 1232);
}

error_code server::core::share(const server_sockets& other) {
  error_code e;
  is_shared = true;
  socket.assign(config.address.v6 ? udp::v6() : udp::v4(), ::fcntl(other.udp, F_DUPFD_CLOEXEC, 0), e);
  if (!e) socket.non_blocking(true, e);
  if (!e) acceptor.assign(config.address.v6 ? tcp::v6() : tcp::v4(), ::fcntl(other.tcp, F_DUPFD_CLOEXEC, 0), e);
  return e;
}

error_code server::core::open() {
  error_code e;
  const auto address = to_asio(config.address);
  for (const auto& other : config.shared) {
    udp::endpoint bound;
    auto size = static_cast<socklen_t>(bound.capacity());
    if (::getsockname(other.udp, bound.data(), &size) != 0) return {errno, boost::system::system_category()};
    if (bound.address() == address && (config.port == 0 || config.port == bound.port())) return share(other);
  }
  // The kernel applies this option to IPv6 sockets too.
  const asio::detail::socket_option::boolean<IPPROTO_IP, IP_FREEBIND> free_bind(config.free_bind);
  socket.open(udp::endpoint(address, 0).protocol(), e);
  if (!e) socket.set_option(free_bind, e);
  if (!e) socket.bind({address, config.port}, e);
  if (!e) socket.non_blocking(true, e); // An answer that finds no room is lost, as on the way.
  if (e) return e;
  auto port = socket.local_endpoint().port();
  acceptor.open(tcp::endpoint(address, 0).protocol(), e);
  if (!e) acceptor.set_option(tcp::acceptor::reuse_address(true), e);
  if (!e) acceptor.set_option(free_bind, e);
  if (!e) acceptor.bind({address, port}, e);
  if (!e) acceptor.listen(asio::socket_base::max_listen_connections, e);
  return e;
}

void server::core::receive() {
  receiving = !draining;
  if (!receiving) return;
  socket.async_receive_from(asio::buffer(buffer), from, [self = shared_from_this()](error_code e, std::size_t n) {
    if (self->closed) return;
    if (!e) guarded("dns", [&] { self->datagram(n); });
    self->receive(); // An error here is an earlier datagram that came back.
  });
}

void server::core::datagram(std::size_t size) {
  const auto client = from_asio(from.address());
  if (!admits(client)) return;
  auto asked = decode({buffer.data(), size});
  if (!asked || asked->response) return; // Nobody to answer safely: it may be forged, or an answer itself.
  auto reply = [self = shared_from_this(), to = from, room = datagram_room(*asked)](const message& m) {
    if (self->closed) return;
    error_code ignored;
    self->socket.send_to(asio::buffer(encode(m, room)), to, 0, ignored);
  };
  if (auto bad = refusal(*asked)) return reply(reply_to(*asked, *bad));
  if (in_flight >= config.in_flight_max) return;
  if (!asking.take(client)) return reply(reply_to(*asked, rcode::refused));
  ++in_flight;
  resolve(*asked, false, [self = shared_from_this(), reply, client](message m) {
    --self->in_flight;
    self->asking.give(client);
    reply(m);
    if (self->config.on_response) self->config.on_response(client, m);
  });
}

void server::core::accept() {
  accepting = !draining;
  if (!accepting) return;
  start_accept(acceptor, acceptor.get_executor(), [self = shared_from_this()](error_code e, tcp::socket s) {
    if (self->closed) return;
    error_code gone;
    auto peer = e ? tcp::endpoint() : s.remote_endpoint(gone);
    auto client = from_asio(peer.address());
    bool room = !e && !gone && self->connections.size() < self->config.connections_max;
    if (room && self->admits(client) && self->connected.take(client)) {
      auto c = std::make_shared<connection>(self, std::move(s), client);
      self->connections.insert(c);
      c->read();
    }
    if (!e || self->draining) return self->accept();
    // Out of descriptors, as a rule: try again a little later.
    start_timer(self->pause, std::chrono::milliseconds(100), [self] {
      if (!self->closed) self->accept();
    });
  });
}

void server::core::close() {
  closed = true;
  error_code ignored;
  socket.close(ignored);
  acceptor.close(ignored);
  pause.cancel();
  auto all = std::move(connections);
  connections.clear();
  for (auto& c : all)
    c->close();
}

server::server(std::shared_ptr<core> c) : core_(std::move(c)) {}
server::server(server&&) noexcept = default;
server& server::operator=(server&& other) noexcept {
  std::swap(core_, other.core_);
  return *this;
}
server::~server() {
  if (core_) core_->close();
}
std::uint16_t server::port() const { return core_->acceptor.local_endpoint().port(); }
server_sockets server::sockets() const { return {core_->socket.native_handle(), core_->acceptor.native_handle()}; }
bool server::shares_sockets() const { return core_->is_shared; }

void server::resume() {
  if (!core_->receiving) core_->receive();
  if (!core_->accepting) core_->accept();
}

void server::drain() {
  core_->draining = true;
  core_->socket.cancel();
  core_->acceptor.cancel();
  const auto all = core_->connections;
  for (const auto& each : all)
    if (each->is_idle()) each->close();
}

bool server::is_drained() const {
  return !core_->receiving && !core_->accepting && core_->in_flight == 0 && core_->connections.empty();
}

error_or<server> server::listen(asio::io_context& context, const server_config& config, resolver resolve) {
  // A free port is chosen for datagrams; for streams it may be taken, and then another one is tried.
  constexpr int tries = 32;
  auto c = std::make_shared<core>(context, config, resolve);
  auto e = c->open();
  for (int i = 1; i < tries && config.port == 0 && e == asio::error::address_in_use; ++i) {
    c = std::make_shared<core>(context, config, resolve);
    e = c->open();
  }
  if (e) return failure("cannot listen: " + e.message());
  server out(std::move(c));
  if (!config.paused) out.resume();
  return out;
}

} // namespace troupe::net::dns
