#include "net/streams/remote_streams.hpp"
#include "net/streams/spdy_streams.hpp"
#include "net/websocket/handshake.hpp"
#include <boost/json.hpp>

namespace troupe::net::streams {

namespace {

constexpr std::string_view spdy_v4 = "v4.channel.k8s.io";

tl::expected<void, refusal> accept_websocket(const http::request& what, const http::responder& answer,
                                             stream_options options, remote_acceptor acceptor) {
  auto agreed = websocket::accept(what, websocket::channel_protocols());
  if (!agreed) return tl::unexpected(refusal{agreed.error().status, std::move(agreed.error().message)});
  // Who names no protocol speaks the first one.
  const auto protocol =
      websocket::parse_channel_protocol(agreed->protocol).value_or(websocket::channel_protocol::v1);
  auto link = answer.upgrade(std::move(agreed->answer));
  if (!link) return tl::unexpected(refusal{400, "unable to upgrade the connection"});
  const auto made = std::make_shared<websocket_streams>(std::move(link), protocol, options);
  made->start(acceptor.on_ready(made));
  return {};
}

} // namespace

tl::expected<void, refusal> accept_remote(const http::request& what, const http::responder& answer,
                                          stream_options options, remote_acceptor acceptor,
                                          std::chrono::milliseconds creation_limit) {
  if (!options.in && !options.out && !options.err)
    return tl::unexpected(refusal{400, "you must specify at least 1 of stdin, stdout, stderr"});
  if (websocket::wants_upgrade(what)) return accept_websocket(what, answer, options, std::move(acceptor));
  auto link = accept_spdy(what, answer, {spdy_v4});
  if (!link) return tl::unexpected(std::move(link.error()));
  std::make_shared<spdy_streams>(std::move(*link), options, std::move(acceptor))->start(creation_limit);
  return {};
}

namespace {

/// The message of a Status that tells a failure; empty for a success.
std::string failure_text(std::string_view status_json) {
  boost::system::error_code error;
  const auto status = boost::json::parse(status_json, error);
  const auto text = [&](std::string_view name) -> std::string_view {
    auto* object = error ? nullptr : status.if_object();
    auto* value = object ? object->if_contains(name) : nullptr;
    return value && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
  };
  return std::string(text("status") == "Success" ? std::string_view() : text("message"));
}

} // namespace

websocket_streams::websocket_streams(http::byte_stream_ptr link, websocket::channel_protocol protocol,
                                     stream_options options)
    : socket_(websocket::session::open(std::move(link), {})), protocol_(protocol), options_(options) {}

void websocket_streams::start(remote_callbacks callbacks) {
  callbacks_ = std::move(callbacks);
  socket_->start({
      .on_message = [self = shared_from_this()](websocket::opcode,
                                                std::string_view payload) { self->received(payload); },
      .on_close =
          [self = shared_from_this()](websocket::close_code, std::string_view) {
            const auto last = std::exchange(self->callbacks_, {});
            if (last.on_close) last.on_close();
          },
  });
}

void websocket_streams::greet() {
  // An empty message on the first channel that we write.
  write(options_.out ? channel::out : options_.err ? channel::err : channel::status, {});
}

std::optional<std::size_t> websocket_streams::write(channel to, std::string_view bytes) {
  const auto kind = websocket::is_text(protocol_) ? websocket::opcode::text : websocket::opcode::binary;
  return socket_->send(kind, websocket::encode_channel(protocol_, static_cast<std::uint8_t>(to), bytes));
}

void websocket_streams::finish(std::string_view status_json) {
  const bool in_words =
      protocol_ == websocket::channel_protocol::v1 || protocol_ == websocket::channel_protocol::v1_base64;
  const auto words = in_words ? failure_text(status_json) : std::string(status_json);
  if (!words.empty()) write(channel::status, words);
  socket_->close();
}

void websocket_streams::received(std::string_view payload) {
  const auto message = websocket::decode_channel(protocol_, payload);
  if (!message) return socket_->close(websocket::close_code::unsupported, "malformed channel message");
  const auto from = static_cast<channel>(message->channel);
  const bool expected = (from == channel::in && options_.in) || (from == channel::resize && options_.tty);
  if (!expected) return;
  if (message->closes) {
    if (callbacks_.on_end) callbacks_.on_end(from);
  } else if (!message->data.empty() && callbacks_.on_data) {
    callbacks_.on_data(from, message->data);
  }
}

} // namespace troupe::net::streams
