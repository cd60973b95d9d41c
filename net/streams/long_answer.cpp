#include "net/streams/long_answer.hpp"
#include "net/websocket/handshake.hpp"
#include "policies/text/base64.hpp"

namespace troupe::net::streams {

namespace {
constexpr std::string_view binary_protocol = "binary.k8s.io", base64_protocol = "base64.binary.k8s.io";
} // namespace

long_answer long_answer::begin(const http::responder& answer, http::headers fields, std::function<void()> on_close) {
  long_answer made;
  made.stream_ = answer.stream(200, std::move(fields));
  made.stream_.on_close(std::move(on_close));
  return made;
}

tl::expected<long_answer, refusal> long_answer::upgrade(const http::request& what, const http::responder& answer,
                                                        const std::vector<std::string_view>& protocols,
                                                        const std::function<form(std::string_view)>& how,
                                                        std::function<void()> on_close) {
  auto agreed = websocket::accept(what, protocols);
  if (!agreed) return tl::unexpected(refusal{agreed.error().status, std::move(agreed.error().message)});
  auto link = answer.upgrade(std::move(agreed->answer));
  if (!link) return tl::unexpected(refusal{400, "unable to upgrade the connection"});
  const auto socket = websocket::session::open(std::move(link), {});
  // Clients have nothing to say here; what they send all the same is read and dropped.
  socket->start(
      {.on_message = {},
       .on_close = [on_close = std::move(on_close)](websocket::close_code, std::string_view) { on_close(); }});
  long_answer made;
  // A session lives as long as its connection: the last handle ends both.
  made.socket_ = std::shared_ptr<websocket::session>(socket.get(), [socket](websocket::session* s) { s->close(); });
  made.form_ = how(agreed->protocol);
  return made;
}

tl::expected<long_answer, refusal> long_answer::events(const http::request& what, const http::responder& answer,
                                                       http::headers fields, bool text,
                                                       std::function<void()> on_close) {
  if (!websocket::wants_upgrade(what)) return begin(answer, std::move(fields), std::move(on_close));
  const auto how = [text](std::string_view) { return text ? form::text : form::binary; };
  return upgrade(what, answer, {}, how, std::move(on_close));
}

tl::expected<long_answer, refusal> long_answer::bytes(const http::request& what, const http::responder& answer,
                                                      http::headers fields, std::function<void()> on_close) {
  if (!websocket::wants_upgrade(what)) return begin(answer, std::move(fields), std::move(on_close));
  const auto how = [](std::string_view protocol) { return protocol == base64_protocol ? form::base64 : form::binary; };
  auto made = upgrade(what, answer, {binary_protocol, base64_protocol}, how, std::move(on_close));
  if (made) made->write(std::string{});
  return made;
}

std::optional<std::size_t> long_answer::write(std::shared_ptr<const std::string> piece) const {
  if (!socket_) return stream_.write(std::move(piece));
  if (form_ == form::base64) return socket_->send(websocket::opcode::text, text::encode_base64(*piece));
  return socket_->send(form_ == form::text ? websocket::opcode::text : websocket::opcode::binary, *piece);
}

std::optional<std::size_t> long_answer::write(std::string piece) const {
  return write(std::make_shared<const std::string>(std::move(piece)));
}

void long_answer::finish() const { socket_ ? socket_->close() : stream_.finish(); }
void long_answer::abort() const { socket_ ? socket_->abort() : stream_.abort(); }
void long_answer::on_drained(std::function<void()> callback) const {
  socket_ ? socket_->on_drained(std::move(callback)) : stream_.on_drained(std::move(callback));
}
std::size_t long_answer::pending() const noexcept { return socket_ ? socket_->pending() : stream_.pending(); }

} // namespace troupe::net::streams
