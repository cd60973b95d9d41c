#include "net/streams/long_answer.hpp"
#include "net/websocket/handshake.hpp"
#include "tests/net/http/loopback.hpp"

namespace troupe::net::streams {
namespace {

constexpr std::string_view key_seed = "0123456789abcdef";

/// A server that answers every request with two pieces: as events at /watch, else as bytes.
void answer_in_pieces(const http::request& what, const http::responder& to) {
  const http::headers fields{{"Content-Type", "text/plain"}};
  auto begun = what.path == "/watch" ? long_answer::events(what, to, fields, true, [] {})
                                     : long_answer::bytes(what, to, fields, [] {});
  if (!begun) {
    to.respond(begun.error().status, {}, begun.error().message);
    return;
  }
  begun->write("one");
  begun->write("two");
  begun->finish();
}

struct long_answer_test : ::testing::Test {
  /// What a WebSocket hears, each message with the letter of its kind, and the protocol that it got.
  std::string ask(std::string target, const std::vector<std::string_view>& protocols) {
    auto got = world.client()->call_upgrade(
        {.target = std::move(target), .fields = websocket::request_fields(key_seed, protocols)});
    if (!got || !got->stream) return got ? std::to_string(got->response.status) : got.error().message;
    std::string heard(got->response.fields.find("sec-websocket-protocol"));
    http::flag closed;
    auto socket = websocket::session::open(
        got->stream, {.self = websocket::role::client, .masks = [] { return websocket::mask{1, 2, 3, 4}; }});
    socket->start({.on_message =
                       [&](websocket::opcode kind, std::string_view payload) {
                         heard += (kind == websocket::opcode::text ? " t:" : " b:") + std::string(payload);
                       },
                   .on_close =
                       [&](websocket::close_code code, std::string_view) {
                         heard += " " + std::to_string(static_cast<int>(code));
                         closed.set();
                       }});
    EXPECT_TRUE(closed.wait());
    return heard;
  }
  http::loopback world{answer_in_pieces};
};

TEST_F(long_answer_test, is_a_body_in_chunks) {
  const auto got = world.client()->call({.target = "/watch"});
  ASSERT_TRUE(got.has_value());
  EXPECT_EQ(got->body, "onetwo");
  EXPECT_EQ(got->fields.find("content-type"), "text/plain");
}

TEST_F(long_answer_test, is_messages_for_who_wants_a_websocket) {
  EXPECT_EQ(ask("/watch", {}), " t:one t:two 1000");
  EXPECT_EQ(ask("/watch", {"anything"}), "anything t:one t:two 1000");
}

TEST_F(long_answer_test, bytes_go_as_they_are_or_in_base64) {
  EXPECT_EQ(ask("/log", {}), " b: b:one b:two 1000");
  EXPECT_EQ(ask("/log", {"binary.k8s.io"}), "binary.k8s.io b: b:one b:two 1000");
  EXPECT_EQ(ask("/log", {"base64.binary.k8s.io"}), "base64.binary.k8s.io t: t:b25l t:dHdv 1000");
  EXPECT_EQ(ask("/log", {"else"}), "400");
}

} // namespace
} // namespace troupe::net::streams
