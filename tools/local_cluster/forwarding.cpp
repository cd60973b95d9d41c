#include "tools/local_cluster/forwarding.hpp"
#include "actors/process/machine.hpp"
#include "net/asio/operations.hpp"
#include "net/netlink/namespace.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/chaos/live/layout.hpp"
#include <array>
#include <boost/asio/executor_work_guard.hpp>
#include <cstring>
#include <fmt/format.h>
#include <netinet/tcp.h>
#include <thread>

namespace troupe::tools::local_cluster {

namespace {

using asio_tcp = boost::asio::ip::tcp;

/// Together, these limit the buffers of a port to 256 MiB. Further clients wait in the listen queue.
constexpr long port_connections_max = 8192;
constexpr std::size_t relay_buffer_bytes = 16384;

asio_tcp::endpoint to_asio(const tcp_address& address) {
  boost::system::error_code error;
  const auto ip = boost::asio::ip::make_address_v4(address.ip, error);
  if (error) throw command_error(fmt::format("\"{}\" is not an IPv4 address", address.ip));
  return {ip, address.port};
}

void run_in_network(const std::string& network, const std::function<void()>& work) {
  if (network.empty()) return work();
  unwrap(net::netlink::in_network(network, work));
}

/// Each connection holds a reference, so the reference count is the number of connections.
struct forwarded_port {
  asio_tcp::acceptor acceptor;
  boost::asio::steady_timer backoff;
  asio_tcp::endpoint target;
  std::chrono::steady_clock::time_point next_log{};

  void log(const std::string& error) {
    if (std::chrono::steady_clock::now() < next_log) return;
    next_log = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    // Unlike fmt::print, this does not throw if the disk is full.
    std::fprintf(stderr, "Cannot forward to %s:%d: %s\n", target.address().to_string().c_str(), target.port(),
                 error.c_str());
  }
};

struct relayed_connection {
  std::shared_ptr<forwarded_port> port;
  std::array<net::tcp_socket, 2> sockets;
  std::array<std::array<char, relay_buffer_bytes>, 2> buffers{};
};

/// Copies one direction. The other one continues after a half-close or a failed write, because it may have a response.
void copy_from_side(const std::shared_ptr<relayed_connection>& connection, std::size_t side) {
  const auto on_read = [connection, side](boost::system::error_code error, std::size_t size) {
    auto& destination = connection->sockets[1 - side];
    if (error) {
      ::shutdown(destination.native_handle(), error == boost::asio::error::eof ? SHUT_WR : SHUT_RDWR);
      return;
    }
    net::start_write(destination, {connection->buffers[side].data(), size},
                     [connection, side](boost::system::error_code write_error) {
                       if (!write_error) copy_from_side(connection, side);
                     });
  };
  connection->sockets[side].async_read_some(boost::asio::buffer(connection->buffers[side]), on_read);
}

void connect_to_target(const std::shared_ptr<forwarded_port>& port, net::tcp_socket client) {
  const auto connection = std::make_shared<relayed_connection>(
      relayed_connection{port, {std::move(client), net::tcp_socket(port->acceptor.get_executor())}});
  net::start_connect(connection->sockets[1], port->target, [connection](boost::system::error_code error) {
    if (error) return connection->port->log(error.message());
    for (const std::size_t side : {0U, 1U}) {
      // Keepalive probes end the connections of a peer that has vanished.
      const int socket = connection->sockets[side].native_handle(), on = 1, probe_seconds = 15;
      ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
      for (const int option : {TCP_KEEPIDLE, TCP_KEEPINTVL})
        ::setsockopt(socket, IPPROTO_TCP, option, &probe_seconds, sizeof probe_seconds);
      copy_from_side(connection, side);
    }
  });
}

void accept_clients(const std::shared_ptr<forwarded_port>& port) {
  const auto retry_later = [port](const std::string& error) {
    port->log(error);
    net::start_timer(port->backoff, std::chrono::milliseconds(100), [port] { accept_clients(port); });
  };
  if (port.use_count() > port_connections_max) return retry_later("too many connections");
  net::start_accept(port->acceptor, port->acceptor.get_executor(),
                    [port, retry_later](boost::system::error_code error, net::tcp_socket client) {
                      if (error) return retry_later(error.message());
                      connect_to_target(port, std::move(client));
                      accept_clients(port);
                    });
}

} // namespace

net::process::fd listen_in(const std::string& network, const tcp_address& address) {
  const auto local = to_asio(address);
  net::process::fd listener;
  run_in_network(network, [&] { listener.reset(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)); });
  const int on = 1;
  if (::setsockopt(listener.number(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
      ::bind(listener.number(), local.data(), static_cast<socklen_t>(local.size())) == 0 &&
      ::listen(listener.number(), SOMAXCONN) == 0)
    return listener;
  const char* reason = errno == EADDRINUSE      ? "the port is in use"
                       : errno == EADDRNOTAVAIL ? "the address is not on this machine"
                                                : std::strerror(errno);
  throw command_error(fmt::format("cannot listen on {}:{}/tcp: {}", address.ip, address.port, reason));
}

struct tcp_relay::state {
  boost::asio::io_context context;
  std::thread thread;
};

tcp_relay::tcp_relay(const std::string& network) : state_(std::make_unique<state>()) {
  // A thread inherits the network namespace of its creator.
  run_in_network(network, [this] {
    state_->thread = std::thread([this] {
      const auto keep_running = boost::asio::make_work_guard(state_->context);
      state_->context.run();
    });
  });
}

tcp_relay::~tcp_relay() {
  state_->context.stop();
  state_->thread.join();
}

void tcp_relay::forward(net::process::fd listener, const tcp_address& target) {
  auto& context = state_->context;
  const auto port =
      std::make_shared<forwarded_port>(forwarded_port{asio_tcp::acceptor(context, asio_tcp::v4(), listener.release()),
                                                      boost::asio::steady_timer(context), to_asio(target)});
  net::post_task(context, [port] { accept_clients(port); });
}

namespace {

/// Node 0 is the bridge.
std::string network_path(const cluster_spec& spec, std::int64_t node) {
  return "/run/netns/" + chaos::live::namespace_of(spec.name, static_cast<std::uint64_t>(node));
}

} // namespace

std::unique_ptr<tcp_relay> forward_ports(const cluster_spec& spec) {
  constexpr std::uint16_t node_api_port = 6443;
  actors::cluster::raise_open_file_limit();
  auto ports = spec.ports;
  ports.push_back({.address = spec.api_address, .host_port = spec.api_port, .node_port = node_api_port});
  // The kubeconfig always uses the loopback address.
  if (spec.api_address != "127.0.0.1" && spec.api_address != "0.0.0.0")
    ports.push_back({.host_port = spec.api_port, .node_port = node_api_port});
  auto relay = std::make_unique<tcp_relay>(network_path(spec, 0));
  for (const auto& port : ports)
    if (port.protocol == "tcp")
      relay->forward(listen_in("", {port.address, port.host_port}),
                     {chaos::live::address_of(static_cast<std::uint64_t>(port.node)), port.node_port});
  return relay;
}

std::unique_ptr<tcp_relay> forward_registries(const cluster_spec& spec, std::int64_t node) {
  if (spec.registries.empty()) return nullptr;
  const std::string ip = node == 0 ? chaos::live::address_of(0) : "127.0.0.1";
  auto relay = std::make_unique<tcp_relay>("");
  for (const auto port : spec.registries)
    relay->forward(listen_in(network_path(spec, node), {ip, port}), {"127.0.0.1", port});
  return relay;
}

} // namespace troupe::tools::local_cluster
