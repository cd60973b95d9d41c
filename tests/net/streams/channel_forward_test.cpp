#include "net/streams/port_forward.hpp"
#include "tests/net/streams/pipe.hpp"
#include <gtest/gtest.h>
#include <map>

namespace troupe::net::streams {
namespace {

using websocket::channel_protocol;

/// A client's WebSocket against the server's end of port-forward, in one thread.
class channel_forward_test : public ::testing::Test {
protected:
  void serve(channel_protocol p, std::vector<std::uint16_t> ports) {
    protocol = p;
    client = websocket::session::open(
        wire.there, {.self = websocket::role::client, .masks = [] { return websocket::mask{1, 2, 3, 4}; }});
    client->start({.on_message =
                       [this](websocket::opcode kind, std::string_view payload) {
                         EXPECT_EQ(kind == websocket::opcode::text, protocol == channel_protocol::v4_base64);
                         auto m = websocket::decode_channel(protocol, payload);
                         heard[m->channel] += m->data;
                       },
                   .on_close = [this](websocket::close_code c, std::string_view) { code = c; }});
    forward_acceptor acceptor;
    acceptor.on_connection = [this](std::uint16_t port, forwarded_connection_ptr c) {
      connections[port] = std::move(c);
      return forward_callbacks{.on_data = [this, port](std::string_view b) { told[port] += b; },
                               .on_end = {},
                               .on_close = [this, port] { told[port] += "|closed"; }};
    };
    acceptor.on_close = [this] { over = true; };
    std::make_shared<channel_forward>(wire.here, p, std::move(ports), std::move(acceptor))->start();
    wire.settle();
  }
  ~channel_forward_test() override {
    wire.there->abort();
    wire.settle();
    connections.clear();
  }
  void send(std::uint8_t to, std::string_view bytes) {
    client->send(protocol == channel_protocol::v4_base64 ? websocket::opcode::text : websocket::opcode::binary,
                 websocket::encode_channel(protocol, to, bytes));
    wire.settle();
  }

  pipe wire;
  channel_protocol protocol = channel_protocol::v4;
  std::shared_ptr<websocket::session> client;
  std::map<std::uint16_t, forwarded_connection_ptr> connections;
  std::map<std::uint16_t, std::string> told;
  std::map<int, std::string> heard;
  std::optional<websocket::close_code> code;
  bool over = false;
};

TEST_F(channel_forward_test, each_channel_begins_with_its_port) {
  for (auto p : {channel_protocol::v4, channel_protocol::v4_base64}) {
    heard.clear();
    serve(p, {8080, 81});
    const std::string first{'\x90', '\x1f'}, second{'\x51', '\0'};
    EXPECT_EQ(heard, (std::map<int, std::string>{{0, first}, {1, first}, {2, second}, {3, second}}));
    wire.there->abort();
    wire.settle();
    connections.clear();
    wire.here = std::make_shared<pipe::end>();
    wire.there = std::make_shared<pipe::end>();
  }
}

TEST_F(channel_forward_test, ports_have_connections_of_their_own) {
  serve(channel_protocol::v4, {80, 81});
  send(0, "one");
  send(2, "two");
  send(1, "nobody reads the channel of errors");
  send(9, "nor one that is none");
  EXPECT_EQ(told, (std::map<std::uint16_t, std::string>{{80, "one"}, {81, "two"}}));
  heard.clear();
  connections[81]->write("answer");
  connections[80]->fail("refused");
  wire.settle();
  EXPECT_EQ(heard, (std::map<int, std::string>{{1, "refused"}, {2, "answer"}}));
  EXPECT_FALSE(code) << "the other one goes on";
  connections[81]->end();
  wire.settle();
  EXPECT_EQ(code, websocket::close_code::normal);
  EXPECT_TRUE(over);
}

TEST_F(channel_forward_test, a_client_that_goes_closes_all) {
  serve(channel_protocol::v4, {80, 81});
  client->close();
  wire.settle();
  EXPECT_EQ(told, (std::map<std::uint16_t, std::string>{{80, "|closed"}, {81, "|closed"}}));
  EXPECT_TRUE(over);
}

TEST_F(channel_forward_test, nothing_is_read_until_the_last_that_paused_goes_on) {
  serve(channel_protocol::v4, {80, 81});
  connections[80]->pause();
  connections[81]->pause();
  connections[80]->resume();
  EXPECT_TRUE(wire.here->paused);
  connections[81]->resume();
  EXPECT_FALSE(wire.here->paused);
}

} // namespace
} // namespace troupe::net::streams
