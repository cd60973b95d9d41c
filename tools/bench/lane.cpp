#include "tools/bench/lane.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <fmt/format.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace troupe::tools::bench {

namespace tls = net::tls;

namespace {

constexpr int open_limit_ms = 10'000;

/// False after the limit.
bool ready(int descriptor, short what, int limit_ms) {
  pollfd p{descriptor, what, 0};
  return ::poll(&p, 1, limit_ms) > 0;
}

int connect_to(const addrinfo& where, int& error) {
  const int fd = ::socket(where.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) {
    error = errno;
    return -1;
  }
  if (::connect(fd, where.ai_addr, where.ai_addrlen) == 0) return fd;
  error = errno;
  if (error == EINPROGRESS) {
    socklen_t size = sizeof error;
    if (!ready(fd, POLLOUT, open_limit_ms))
      error = ETIMEDOUT;
    else if (::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
      error = errno;
    if (error == 0) return fd;
  }
  ::close(fd);
  return -1;
}

error_or<int> connect_to(const endpoint& to) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int code = ::getaddrinfo(to.host.c_str(), std::to_string(to.port).c_str(), &hints, &found); code != 0)
    return failure(fmt::format("cannot resolve {}: {}", to.host, ::gai_strerror(code)));
  int fd = -1, error = 0;
  for (auto* each = found; each != nullptr && fd < 0; each = each->ai_next)
    fd = connect_to(*each, error);
  ::freeaddrinfo(found);
  if (fd < 0) return failure(fmt::format("cannot connect to {}: {}", to.authority(), std::strerror(error)));
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

error_or<> shake_hands(tls::channel& channel, int fd) {
  for (;;) {
    const auto state = channel.handshake();
    if (state == tls::progress::done) return {};
    const bool read = state == tls::progress::want_read;
    if (!read && state != tls::progress::want_write) return failure("TLS handshake: " + channel.error());
    if (!ready(fd, read ? POLLIN : POLLOUT, open_limit_ms)) return failure("TLS handshake: timed out");
  }
}

} // namespace

link::~link() {
  channel_.reset();
  ::close(descriptor_);
}

error_or<dialer> dialer::make(endpoint to, const std::vector<std::string>& alpn) {
  if (!to.tls) return dialer(std::move(to), std::nullopt);
  auto settings = tls::context::client({to.ca_pem, to.certificate_pem, to.key_pem, to.verify, alpn});
  if (!settings) return failure(settings.error());
  return dialer(std::move(to), std::move(*settings));
}

error_or<std::unique_ptr<link>> dialer::open() const {
  const auto fd = connect_to(to_);
  if (!fd) return failure(fd.error());
  std::unique_ptr<link> made(new link(*fd));
  if (!tls_) {
    made->channel_ = std::make_unique<tls::channel>(*fd);
    return made;
  }
  made->channel_ = std::make_unique<tls::channel>(*fd, *tls_, tls::role::client,
                                                  to_.server_name.empty() ? to_.host : to_.server_name);
  if (auto ok = shake_hands(*made->channel_, *fd); !ok)
    return failure(fmt::format("cannot connect to {}", to_.authority()), ok.error());
  return made;
}

bool link::send(std::string_view bytes) {
  if (!pending_.empty()) {
    pending_ += bytes;
    return true;
  }
  while (!bytes.empty()) {
    const auto sent = channel_->write(bytes);
    if (sent.state == tls::progress::done) {
      bytes.remove_prefix(sent.bytes);
      continue;
    }
    pending_ = bytes;
    return sent.state == tls::progress::want_write || sent.state == tls::progress::want_read;
  }
  return true;
}

bool link::flush() {
  const auto rest = std::move(pending_);
  pending_.clear();
  return send(rest);
}

poller::poller() : descriptor_(::epoll_create1(EPOLL_CLOEXEC)) {}
poller::~poller() { ::close(descriptor_); }

void poller::add(int descriptor, lane* who) {
  epoll_event e{EPOLLIN, {who}};
  ::epoll_ctl(descriptor_, EPOLL_CTL_ADD, descriptor, &e);
}

void poller::want_write(int descriptor, lane* who, bool wanted) {
  epoll_event e{wanted ? EPOLLIN | EPOLLOUT : EPOLLIN, {who}};
  ::epoll_ctl(descriptor_, EPOLL_CTL_MOD, descriptor, &e);
}

void poller::remove(int descriptor) { ::epoll_ctl(descriptor_, EPOLL_CTL_DEL, descriptor, nullptr); }

void poller::dispatch(int limit_ms) {
  std::array<epoll_event, 256> got;
  const int n = ::epoll_wait(descriptor_, got.data(), static_cast<int>(got.size()), limit_ms);
  for (int i = 0; i < n; ++i) {
    const auto& e = got[static_cast<std::size_t>(i)];
    static_cast<lane*>(e.data.ptr)
        ->ready((e.events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0, (e.events & EPOLLOUT) != 0);
  }
}

std::span<char> receive_buffer() {
  // On the heap: an array would take its memory in every thread of the program, also in those of a cluster.
  thread_local std::vector<char> buffer(64 << 10);
  return buffer;
}

namespace {

/// HTTP/1.1 carries one request at a time on a persistent connection.
class h1_lane final : public lane {
public:
  using lane::lane;

  void submit(const wire_request& what, call& who) override {
    current_ = &who;
    if (!link_->send(what.h1))
      fail();
    else
      watch_writable();
  }
  void settle() override {}
  void ready(bool readable, bool writable) override {
    if (broken_) return;
    if (writable) {
      if (!link_->flush()) return fail();
      watch_writable();
    }
    if (readable) read();
  }

private:
  void read() {
    do {
      const auto buffer = receive_buffer();
      const auto got = link_->receive(buffer);
      if (got.state == tls::progress::want_read || got.state == tls::progress::want_write) return;
      if (got.state != tls::progress::done) {
        if (got.state == tls::progress::end && current_ != nullptr && scan_.complete_at_end()) {
          broken_ = true;
          return std::exchange(current_, nullptr)->ended(true);
        }
        return fail();
      }
      take({buffer.data(), got.bytes});
      // The socket is level-triggered: what the kernel holds signals again, what TLS holds does not.
    } while (!broken_ && link_->has_buffered());
  }

  void take(std::string_view bytes) {
    while (!bytes.empty() && !broken_) {
      if (current_ == nullptr) return fail(); // Bytes that nobody asked for.
      const auto state = scan_.feed(bytes, *current_);
      if (state == response_scan::state::bad) return fail();
      if (state == response_scan::state::more) return;
      if (!scan_.keep_alive()) broken_ = true;
      std::exchange(current_, nullptr)->ended(true);
    }
  }

  void fail() {
    broken_ = true;
    if (current_ != nullptr) std::exchange(current_, nullptr)->ended(false);
  }

  response_scan scan_;
  call* current_ = nullptr;
};

} // namespace

lane::lane(std::unique_ptr<link> over, poller& events) : link_(std::move(over)), events_(events) {
  events_.add(link_->descriptor(), this);
}

lane::~lane() { events_.remove(link_->descriptor()); }

void lane::watch_writable() {
  if (link_->has_pending() == wants_write_) return;
  wants_write_ = !wants_write_;
  events_.want_write(link_->descriptor(), this, wants_write_);
}

std::vector<std::string> protocols_of(wire how) { return {how == wire::h2 ? "h2" : "http/1.1"}; }

error_or<std::unique_ptr<lane>> open_lane(const dialer& to, wire how, poller& events) {
  auto opened = to.open();
  if (!opened) return tl::unexpected(opened.error());
  if (how == wire::h1) return std::make_unique<h1_lane>(std::move(*opened), events);
  // Without TLS the server must know beforehand that it is spoken to in HTTP/2.
  if (to.to().tls && (*opened)->alpn() != "h2")
    return failure(fmt::format("{} does not support HTTP/2; use --http1", to.to().authority()));
  return std::make_unique<h2_lane>(std::move(*opened), events, to.to());
}

namespace {

/// Answers of watches come without end: the windows never hold them up, as in Go's client.
constexpr std::int32_t window_bytes = 4 << 20;

nghttp2_nv field(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NO_COPY_NAME};
}

} // namespace

struct h2_lane::callbacks {
  static stream* of(nghttp2_session* session, std::int32_t id) {
    return static_cast<stream*>(nghttp2_session_get_stream_user_data(session, id));
  }

  static int header(nghttp2_session* session, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t size,
                    const std::uint8_t* value, std::size_t value_size, std::uint8_t, void*) {
    if (frame->hd.type != NGHTTP2_HEADERS) return 0;
    const std::string_view field(reinterpret_cast<const char*>(name), size),
        text(reinterpret_cast<const char*>(value), value_size);
    const bool head = field == ":status", outcome = field == "grpc-status", reason = field == "grpc-message";
    if (!head && !outcome && !reason) return 0;
    auto* s = of(session, frame->hd.stream_id);
    if (s == nullptr) return 0;
    if (reason) {
      s->who->data(text);
      return 0;
    }
    auto code = text::leading_number<int>(text);
    if (outcome && code == 0) return 0;
    s->status = outcome ? grpc_status_base + code : code;
    if (s->status >= 200) s->who->status(s->status);
    return 0;
  }

  static int data(nghttp2_session* session, std::uint8_t, std::int32_t id, const std::uint8_t* bytes, std::size_t size,
                  void*) {
    if (auto* s = of(session, id)) s->who->data({reinterpret_cast<const char*>(bytes), size});
    return 0;
  }

  static int frame(nghttp2_session*, const nghttp2_frame* got, void* user) {
    // The server wants to close: what it has taken is answered, nothing new is accepted.
    if (got->hd.type == NGHTTP2_GOAWAY) static_cast<h2_lane*>(user)->going_ = true;
    return 0;
  }

  static int closed(nghttp2_session* session, std::int32_t id, std::uint32_t error, void* user) {
    if (auto* s = of(session, id)) static_cast<h2_lane*>(user)->close(s, error == NGHTTP2_NO_ERROR);
    return 0;
  }

  static ssize_t read_body(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t room, std::uint32_t* flags,
                           nghttp2_data_source* from, void*) {
    auto& s = *static_cast<stream*>(from->ptr);
    const auto n = std::min(room, s.body.size() - s.sent);
    std::memcpy(into, s.body.data() + s.sent, n);
    s.sent += n;
    if (s.sent == s.body.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(n);
  }
};

h2_lane::h2_lane(std::unique_ptr<link> over, poller& events, const endpoint& to)
    : lane(std::move(over), events), authority_(to.authority()),
      authorization_(to.token.empty() ? std::string() : "Bearer " + to.token), scheme_(to.tls ? "https" : "http") {
  nghttp2_session_callbacks* table = nullptr;
  nghttp2_session_callbacks_new(&table);
  nghttp2_session_callbacks_set_on_header_callback(table, &callbacks::header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(table, &callbacks::data);
  nghttp2_session_callbacks_set_on_frame_recv_callback(table, &callbacks::frame);
  nghttp2_session_callbacks_set_on_stream_close_callback(table, &callbacks::closed);
  nghttp2_session_client_new(&session_, table, this);
  nghttp2_session_callbacks_del(table);
  const std::array<nghttp2_settings_entry, 2> settings{
      {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window_bytes}}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, 16 * window_bytes);
  settle();
}

h2_lane::~h2_lane() {
  for (auto* s : streams_)
    delete s;
  streams_.clear();
  // Deleting the session closes its streams no more: their calls may be gone.
  nghttp2_session_del(session_);
}

void h2_lane::submit(const wire_request& what, call& who) {
  std::unique_ptr<stream> s;
  if (spare_.empty())
    s = std::make_unique<stream>();
  else {
    s = std::move(spare_.back());
    spare_.pop_back();
  }
  s->who = &who;
  s->body = what.body;
  s->sent = 0;
  s->status = 0;
  std::array<nghttp2_nv, 9> fields{field(":method", what.method), field(":scheme", scheme_),
                                   field(":authority", authority_), field(":path", what.path),
                                   field("accept", "application/json")};
  std::size_t count = 5;
  if (!authorization_.empty()) fields[count++] = field("authorization", authorization_);
  std::array<char, 20> digits;
  if (!what.body.empty()) {
    const auto* end = std::to_chars(digits.data(), digits.data() + digits.size(), what.body.size()).ptr;
    fields[count++] = field("content-type", what.content_type);
    if (what.content_type == grpc_content) fields[count++] = field("te", "trailers");
    else fields[count++] = field("content-length", {digits.data(), static_cast<std::size_t>(end - digits.data())});
  }
  nghttp2_data_provider body{{.ptr = s.get()}, &callbacks::read_body};
  auto* raw = s.release();
  streams_.insert(raw);
  const auto id =
      nghttp2_submit_request(session_, nullptr, fields.data(), count, what.body.empty() ? nullptr : &body, raw);
  if (id < 0) close(raw, false);
}

void h2_lane::close(stream* s, bool complete) {
  if (streams_.erase(s) == 0) return;
  spare_.emplace_back(s);
  s->who->ended(complete && s->status != 0);
}

void h2_lane::settle() {
  if (broken_) return;
  output_.clear();
  for (;;) {
    const std::uint8_t* bytes = nullptr;
    const auto n = nghttp2_session_mem_send(session_, &bytes);
    if (n < 0) return fail();
    if (n == 0) break;
    output_.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(n));
  }
  if (!output_.empty() && !link_->send(output_)) return fail();
  watch_writable();
}

void h2_lane::ready(bool readable, bool writable) {
  if (broken_) return;
  if (writable && !link_->flush()) return fail();
  const auto buffer = receive_buffer();
  while (readable && !broken_) {
    const auto got = link_->receive(buffer);
    if (got.state == tls::progress::want_read || got.state == tls::progress::want_write) break;
    if (got.state != tls::progress::done) return fail();
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(buffer.data());
    if (nghttp2_session_mem_recv(session_, bytes, got.bytes) < 0) return fail();
    readable = link_->has_buffered();
  }
  settle();
}

void h2_lane::fail() {
  broken_ = true;
  while (!streams_.empty())
    close(*streams_.begin(), false);
}

} // namespace troupe::tools::bench
