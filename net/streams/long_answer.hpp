#pragma once
#include "net/http/message.hpp"
#include "net/http/responder.hpp"
#include "net/streams/remote_streams.hpp"
#include "net/websocket/session.hpp"

namespace troupe::net::streams {

/// An answer that goes on for long, piece by piece: chunks of an HTTP answer, or the messages of a WebSocket for a
/// client that asks for one. A handle that may be copied; all calls are thread-safe. When the last copy goes without
/// `finish`, the answer is cut off.
class long_answer {
public:
  long_answer() = default;
  explicit operator bool() const noexcept { return stream_ || socket_; }

  /// The events of a watch, as text or bytes; a WebSocket has the protocol that the client names, whatever it is.
  /// `on_close` runs on the I/O thread if the client goes. Where it is refused, nothing has been answered yet.
  [[nodiscard]] static tl::expected<long_answer, refusal> events(const http::request& what,
                                                                 const http::responder& answer, http::headers fields,
                                                                 bool text, std::function<void()> on_close);
  /// Bytes, such as logs: on a WebSocket after an empty message, and in base64 for the protocol
  /// base64.binary.k8s.io.
  [[nodiscard]] static tl::expected<long_answer, refusal>
  bytes(const http::request& what, const http::responder& answer, http::headers fields, std::function<void()> on_close);

  /// As `stream_writer::write`.
  std::optional<std::size_t> write(std::shared_ptr<const std::string> piece) const;
  std::optional<std::size_t> write(std::string piece) const;
  void finish() const;
  void abort() const;
  void on_drained(std::function<void()> callback) const;
  [[nodiscard]] std::size_t pending() const noexcept;

private:
  enum class form { text, binary, base64 };
  [[nodiscard]] static tl::expected<long_answer, refusal>
  upgrade(const http::request& what, const http::responder& answer, const std::vector<std::string_view>& protocols,
          const std::function<form(std::string_view protocol)>& how, std::function<void()> on_close);
  [[nodiscard]] static long_answer begin(const http::responder& answer, http::headers fields,
                                         std::function<void()> on_close);

  // One of the two.
  http::stream_writer stream_;
  std::shared_ptr<websocket::session> socket_;
  form form_ = form::text;
};

} // namespace troupe::net::streams
