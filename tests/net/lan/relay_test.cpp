#include "net/lan/relay.hpp"
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <gtest/gtest.h>

namespace troupe::net::lan {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp, asio::ip::udp;

/// From ::1 to a server of the test at 127.0.0.1.
struct relay_test : testing::Test {
  asio::io_context io;
  relay relayed{io};
  const asio::ip::address_v6 six = asio::ip::address_v6::loopback();
  const asio::ip::address_v4 four = asio::ip::address_v4::loopback();
  std::array<char, 100> buffer{};

  void SetUp() override {
    boost::system::error_code error;
    udp::socket probe(io);
    probe.open(udp::v6(), error);
    if (!error) probe.bind({six, 0}, error);
    if (error) GTEST_SKIP() << "no IPv6 on loopback";
  }
  relay_rule rule(bool datagrams, std::uint16_t port) { return {six.to_bytes(), datagrams, port, four.to_uint(), {}}; }
  template <class Socket> void await(Socket& socket) {
    auto readable = std::make_shared<bool>(false);
    socket.async_wait(Socket::wait_read, [readable](auto) { *readable = true; });
    while (!*readable)
      if (io.run_one_for(std::chrono::seconds(20)) == 0) throw std::runtime_error("nothing has come");
  }
  std::string read(tcp::socket& socket) {
    await(socket);
    boost::system::error_code ended;
    return {buffer.data(), socket.read_some(asio::buffer(buffer), ended)};
  }
};

TEST_F(relay_test, an_answer_comes_after_the_client_has_finished_sending) {
  tcp::acceptor server(io, {four, 0});
  const auto port = server.local_endpoint().port();
  relayed.set({rule(false, port)});
  tcp::socket client(io);
  client.connect({six, port});
  client.send(asio::buffer("ping", 4));
  client.shutdown(tcp::socket::shutdown_send);
  await(server);
  auto accepted = server.accept();
  EXPECT_EQ(read(accepted), "ping");
  EXPECT_EQ(read(accepted), "");
  accepted.send(asio::buffer("pong", 4));
  EXPECT_EQ(read(client), "pong");

  auto closed = rule(false, port);
  closed.sources.emplace();
  relayed.set({closed});
  tcp::socket stranger(io);
  stranger.connect({six, port});
  EXPECT_EQ(read(stranger), "");
}

TEST_F(relay_test, answers_to_datagrams_find_their_clients) {
  udp::socket server(io, {four, 0}), one(io, {six, 0}), other(io, {six, 0});
  const auto port = server.local_endpoint().port();
  relayed.set({rule(true, port)});
  one.send_to(asio::buffer("1", 1), {six, port});
  other.send_to(asio::buffer("2", 1), {six, port});
  for (int left = 2; left > 0; --left) {
    udp::endpoint from;
    await(server);
    const auto size = server.receive_from(asio::buffer(buffer), from);
    server.send_to(asio::buffer(buffer, size), from);
  }
  for (auto [client, own] : {std::pair(&one, '1'), {&other, '2'}}) {
    await(*client);
    client->receive(asio::buffer(buffer));
    EXPECT_EQ(buffer[0], own);
  }
}

} // namespace
} // namespace troupe::net::lan
