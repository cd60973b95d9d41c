#include "net/websocket/session.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>

namespace troupe::net::websocket {

namespace {

using failure = tl::unexpected<violation>;

constexpr std::size_t control_max = 125;

bool is_control(opcode kind) noexcept { return static_cast<std::uint8_t>(kind) >= 8; }

/// Codes that may stand in a frame: those of the standard, and the ranges for libraries and applications.
bool sendable(unsigned code) noexcept {
  if (code >= 3000 && code <= 4999) return true;
  return code >= 1000 && code <= 1014 && code != 1004 && code != 1005 && code != 1006;
}

} // namespace

std::string encode(opcode kind, std::string_view payload, std::optional<mask> with, bool last) {
  std::string out;
  out.reserve(payload.size() + 14);
  out += static_cast<char>((last ? 0x80 : 0) | static_cast<std::uint8_t>(kind));
  const auto masked = with ? 0x80 : 0;
  const auto size = static_cast<std::uint64_t>(payload.size());
  const auto append = [&](int bytes) {
    for (int i = bytes - 1; i >= 0; --i) out += static_cast<char>(size >> (8 * i));
  };
  if (size <= control_max) {
    out += static_cast<char>(masked | static_cast<int>(size));
  } else if (size <= 0xffff) {
    out += static_cast<char>(masked | 126);
    append(2);
  } else {
    out += static_cast<char>(masked | 127);
    append(8);
  }
  if (!with) return out.append(payload);
  for (const auto byte : *with) out += static_cast<char>(byte);
  for (std::size_t i = 0; i < payload.size(); ++i) out += static_cast<char>(payload[i] ^ (*with)[i % 4]);
  return out;
}

std::string close_payload(close_code code, std::string_view reason) {
  std::string out;
  if (code == close_code::none) return out;
  out += static_cast<char>(static_cast<unsigned>(code) >> 8);
  out += static_cast<char>(static_cast<unsigned>(code) & 255);
  return out.append(reason.substr(0, control_max - 2));
}

close_code message::code() const noexcept {
  if (payload.size() < 2) return close_code::none;
  return static_cast<close_code>(static_cast<unsigned char>(payload[0]) << 8 | static_cast<unsigned char>(payload[1]));
}

std::string_view message::reason() const noexcept {
  return payload.size() < 2 ? std::string_view() : std::string_view(payload).substr(2);
}

/// True when the header is complete.
tl::expected<bool, violation> reader::read_header(std::string_view& input) {
  const auto needed = [&]() -> std::size_t {
    if (header_size_ < 2) return 2;
    const auto size = header_[1] & 0x7f;
    return 2U + (size == 126 ? 2U : size == 127 ? 8U : 0U) + ((header_[1] & 0x80) != 0 ? 4U : 0U);
  };
  while (header_size_ < needed()) {
    if (input.empty()) return false;
    header_[header_size_++] = static_cast<std::uint8_t>(input.front());
    input.remove_prefix(1);
    // The first two bytes say enough to refuse a peer, before it makes us wait for more.
    if (header_size_ == 2)
      if (auto ok = accept_header(); !ok) return failure(ok.error());
  }
  const auto small = header_[1] & 0x7f;
  std::size_t at = 2;
  left_ = static_cast<std::uint64_t>(small);
  if (small >= 126) {
    const std::size_t bytes = small == 126 ? 2 : 8;
    left_ = 0;
    for (std::size_t i = 0; i < bytes; ++i) left_ = left_ << 8 | header_[at++];
    if (left_ <= control_max || (bytes == 8 && left_ <= 0xffff))
      return failure({close_code::protocol_error, "length not in its shortest form"});
  }
  mask_ = {};
  if ((header_[1] & 0x80) != 0) std::copy_n(header_.begin() + static_cast<std::ptrdiff_t>(at), 4, mask_.begin());
  if (!is_control(kind_) && (left_ > message_max_ || message_.size() + left_ > message_max_))
    return failure({close_code::too_big, "message too big"});
  header_size_ = 0;
  mask_at_ = 0;
  in_payload_ = true;
  return true;
}

tl::expected<void, violation> reader::accept_header() {
  const auto protocol_error = [](std::string_view why) { return failure({close_code::protocol_error, why}); };
  if ((header_[0] & 0x70) != 0) return protocol_error("reserved bits are set");
  const auto code = header_[0] & 0x0f;
  if ((code > 2 && code < 8) || code > 10) return protocol_error("unknown opcode");
  kind_ = static_cast<opcode>(code);
  last_ = (header_[0] & 0x80) != 0;
  const bool masked = (header_[1] & 0x80) != 0;
  if (masked != (self_ == role::server)) return protocol_error(masked ? "frame is masked" : "frame is not masked");
  if (is_control(kind_)) {
    if (!last_) return protocol_error("control frame is fragmented");
    if ((header_[1] & 0x7f) > static_cast<int>(control_max)) return protocol_error("control frame too long");
  } else if ((kind_ == opcode::continuation) != message_kind_.has_value()) {
    return protocol_error(message_kind_ ? "new message before the final fragment of the previous one"
                                        : "unexpected continuation frame");
  }
  return {};
}

tl::expected<std::optional<message>, violation> reader::feed(std::string_view& input) {
  for (;;) {
    if (!in_payload_) {
      const auto complete = read_header(input);
      if (!complete) return failure(complete.error());
      if (!*complete) return std::optional<message>();
    }
    auto& into = is_control(kind_) ? control_ : message_;
    const auto take = static_cast<std::size_t>(std::min<std::uint64_t>(left_, input.size()));
    const auto from = into.size();
    into.append(input.substr(0, take));
    if (self_ == role::server)
      for (std::size_t i = from; i < into.size(); ++i) into[i] = static_cast<char>(into[i] ^ mask_[mask_at_++ % 4]);
    input.remove_prefix(take);
    left_ -= take;
    if (left_ > 0) return std::optional<message>();
    in_payload_ = false;
    auto done = finish_frame();
    if (!done || *done) return done;
  }
}

tl::expected<std::optional<message>, violation> reader::finish_frame() {
  if (is_control(kind_)) {
    message control{kind_, std::move(control_)};
    control_.clear();
    if (kind_ == opcode::close && !control.payload.empty()) {
      if (control.payload.size() == 1 || !sendable(static_cast<unsigned>(control.code())))
        return failure({close_code::protocol_error, "invalid close code"});
      if (!text::is_utf8(control.reason())) return failure({close_code::bad_data, "close reason is not UTF-8"});
    }
    return control;
  }
  if (kind_ != opcode::continuation) message_kind_ = kind_;
  if (!last_) return std::optional<message>();
  message whole{*message_kind_, std::move(message_)};
  message_.clear();
  message_kind_.reset();
  if (whole.kind == opcode::text && !text::is_utf8(whole.payload))
    return failure({close_code::bad_data, "text is not UTF-8"});
  return whole;
}

namespace {
/// How long a peer may take to end the connection after our close frame.
constexpr auto close_limit = std::chrono::seconds(5);
} // namespace

session::session(http::byte_stream_ptr link, session_config config)
    : link_(std::move(link)), config_(std::move(config)), reader_(config_.self, config_.message_max) {}

session::~session() { link_->close(); }

std::shared_ptr<session> session::open(http::byte_stream_ptr link, session_config config) {
  return std::shared_ptr<session>(new session(std::move(link), std::move(config)));
}

void session::start(session_callbacks callbacks) {
  callbacks_ = std::move(callbacks);
  link_->start([self = shared_from_this()](std::string_view bytes) { self->received(bytes); },
               [self = shared_from_this()] {
                 const auto last = std::exchange(self->callbacks_, {});
                 if (last.on_close) last.on_close(self->peer_code_, self->peer_reason_);
               });
}

std::optional<std::size_t> session::send(opcode kind, std::string_view payload) {
  const std::lock_guard lock(mutex_);
  if (closing_) return {};
  const auto with = config_.self == role::client ? std::optional<mask>(config_.masks()) : std::nullopt;
  return link_->write(encode(kind, payload, with));
}

void session::ping(std::string_view payload) { send(opcode::ping, payload); }

void session::close(close_code code, std::string_view reason) {
  {
    const std::lock_guard lock(mutex_);
    if (closing_) return;
    closing_ = true;
    const auto with = config_.self == role::client ? std::optional<mask>(config_.masks()) : std::nullopt;
    link_->write(encode(opcode::close, close_payload(code, reason), with));
  }
  // A server ends the connection itself once its frame is out; a client waits for the server to do so.
  if (config_.self == role::server) link_->close();
  else link_->expire_after(close_limit);
}

void session::received(std::string_view bytes) {
  while (!bytes.empty() && !over_) {
    auto next = reader_.feed(bytes);
    if (!next) {
      over_ = true;
      peer_code_ = next.error().code;
      peer_reason_ = next.error().message;
      return close(next.error().code, next.error().message);
    }
    if (!*next) return;
    handle(**next);
  }
}

void session::handle(const message& what) {
  switch (what.kind) {
    case opcode::ping: send(opcode::pong, what.payload); return;
    case opcode::pong: return;
    case opcode::close:
      over_ = true;
      peer_code_ = what.code();
      peer_reason_ = what.reason();
      close(what.code(), {});
      link_->close();
      return;
    default:
      if (callbacks_.on_message) callbacks_.on_message(what.kind, what.payload);
  }
}

} // namespace troupe::net::websocket
