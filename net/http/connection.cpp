#include "net/http/connection.hpp"
#include "net/asio/guard.hpp"
#include "net/asio/operations.hpp"
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <optional>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <utility>

namespace troupe::net::http {

namespace asio = boost::asio;

namespace {

/// Below this a driver is asked for more output.
constexpr std::size_t low_water = 64 * 1024;
/// Pieces up to this size are copied together, so that they share a TLS record.
constexpr std::size_t copy_max = 1024;
/// What one step may write on one connection before others get their turn.
constexpr std::size_t burst_max = 256 * 1024;
/// TLS does not make larger records.
constexpr std::size_t record_max = 16 * 1024;
/// How often a closing connection checks whether the peer has received everything.
constexpr auto linger_interval = std::chrono::seconds(2);
/// In Go's words, to a client that speaks HTTP where TLS is spoken.
constexpr std::string_view plain_to_tls =
    "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
/// Reads of one step on a closing connection before others get their turn.
constexpr int linger_reads_max = 16;

/// Lets the kernel combine the writes of one burst into large segments. A failure only costs time.
class tcp_cork {
public:
  explicit tcp_cork(asio::ip::tcp::socket& socket) : socket_(socket) { set(1); }
  ~tcp_cork() { set(0); }
  tcp_cork(const tcp_cork&) = delete;
  tcp_cork& operator=(const tcp_cork&) = delete;

private:
  void set(int enabled) {
    if (socket_.is_open()) ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_CORK, &enabled, sizeof enabled);
  }

  asio::ip::tcp::socket& socket_;
};

/// One step of the loop for a connection, which ends if the step throws.
template <class Action> void step_of(connection& link, Action action) {
  link.io().step([&] {
    if (!guarded("http", action)) link.end(ending::failed);
  });
}

} // namespace

connection::connection(loop& io, asio::ip::tcp::socket socket, std::shared_ptr<traffic> counters)
    : io_(io), socket_(std::move(socket)), counters_(std::move(counters)) {}

connection::~connection() { io_.forget(*this); }

void connection::start(std::unique_ptr<driver> first, const tls::context* settings, tls::role side,
                       const std::string& peer_name, clock::duration handshake_limit) {
  io_.move_in(shared_from_this());
  boost::system::error_code ignored;
  socket_.non_blocking(true, ignored);
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  driver_ = std::move(first);
  const auto descriptor = socket_.native_handle();
  channel_ = settings != nullptr ? std::make_unique<tls::channel>(descriptor, *settings, side, peer_name)
                                 : std::make_unique<tls::channel>(descriptor);
  phase_ = phase::handshake;
  set_deadline(io_.now() + handshake_limit);
  handshake();
}

void connection::replace(std::unique_ptr<driver> next) {
  io_.bury(std::shared_ptr<driver>(std::move(driver_)));
  driver_ = std::move(next);
}

void connection::retire_within(clock::duration grace) {
  if (phase_ != phase::open) return;
  final_deadline_ = std::min(final_deadline_, io_.now() + grace);
  refresh_deadline();
  retire();
}

void connection::require_trust(const std::shared_ptr<const tls::context>& current) {
  if (phase_ == phase::handshake) newer_trust_ = current;
  else if (channel_ && channel_->is_revoked_by(*current)) end(ending::aborted);
}

void connection::handshake() {
  switch (channel_->handshake()) {
    case tls::progress::done:
      if (newer_trust_ && channel_->is_revoked_by(*newer_trust_)) return end(ending::aborted);
      phase_ = phase::open;
      set_deadline(clock::time_point::max());
      driver_->opened();
      // The peer's first bytes may have come along with its last handshake message.
      if (phase_ == phase::open && channel_->has_buffered()) on_readable();
      else wait_readable();
      return;
    case tls::progress::want_read: return wait_readable();
    case tls::progress::want_write: return wait_writable();
    default:
      if (channel_->error() == "http request")
        ::send(socket_.native_handle(), plain_to_tls.data(), plain_to_tls.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      return end(ending::failed);
  }
}

void connection::wait_readable() {
  if (reading_ || phase_ == phase::over || (paused_ && phase_ != phase::lingering)) return;
  reading_ = true;
  await(asio::socket_base::wait_read);
}

void connection::wait_writable() {
  if (writing_ || phase_ == phase::over) return;
  writing_ = true;
  await(asio::socket_base::wait_write);
}

void connection::await(asio::socket_base::wait_type direction) {
  const bool read = direction == asio::socket_base::wait_read;
  socket_.async_wait(direction, [self = shared_from_this(), read](boost::system::error_code error) {
    step_of(*self, [&] {
      (read ? self->reading_ : self->writing_) = false;
      if (error || self->phase_ == phase::over) return;
      if (self->phase_ == phase::handshake) self->handshake();
      else if (!read) self->touch();
      else if (self->phase_ == phase::lingering) self->linger_read();
      else self->on_readable();
    });
  });
}

void connection::on_readable() {
  do {
    if (paused_ || phase_ == phase::ending) return;
    const auto got = channel_->read(io_.input());
    switch (got.state) {
      case tls::progress::done:
        counters_->in.fetch_add(got.bytes, std::memory_order_relaxed);
        driver_->received({io_.input().data(), got.bytes});
        break;
      case tls::progress::want_read: return wait_readable();
      case tls::progress::want_write: return wait_writable();
      case tls::progress::end:
        paused_ = true;
        return driver_->peer_ended();
      case tls::progress::failed: return end(ending::failed);
    }
  } while (phase_ == phase::open && channel_->has_buffered());
  wait_readable();
}

void connection::resume_reading() {
  if (!paused_) return;
  paused_ = false;
  // Through the socket rather than at once: the caller may be in the middle of handling earlier bytes.
  if (channel_->has_buffered()) {
    post_task(io_.context(), [self = shared_from_this()] {
      step_of(*self, [&] {
        if (self->phase_ == phase::open) self->on_readable();
      });
    });
  } else {
    wait_readable();
  }
}

void connection::send(std::string_view bytes) {
  if (phase_ == phase::over || bytes.empty()) return;
  if (out_.size() == head_ || out_.back().shared || out_.back().text.size() + bytes.size() > record_max)
    out_.push_back({});
  out_.back().text += bytes;
  queued_ += bytes.size();
  touch();
}

void connection::send(std::shared_ptr<const std::string> bytes) {
  if (bytes->size() <= copy_max) return send(std::string_view(*bytes));
  if (phase_ == phase::over) return;
  queued_ += bytes->size();
  out_.push_back({{}, std::move(bytes)});
  touch();
}

std::string_view connection::next_output() {
  const auto first = out_[head_].view().substr(offset_);
  const auto unit = io_.output().size();
  if (first.size() >= unit || head_ + 1 == out_.size()) return first;
  auto into = io_.output();
  std::size_t size = 0;
  for (auto at = head_; at < out_.size() && size < unit; ++at) {
    const auto piece = at == head_ ? first : out_[at].view();
    const auto n = std::min(piece.size(), unit - size);
    std::memcpy(into.data() + size, piece.data(), n);
    size += n;
  }
  return {into.data(), size};
}

void connection::consume(std::size_t bytes) {
  queued_ -= bytes;
  while (bytes > 0) {
    const auto left = out_[head_].view().size() - offset_;
    if (bytes < left) {
      offset_ += bytes;
      return;
    }
    bytes -= left;
    offset_ = 0;
    out_[head_++] = {};
  }
  if (head_ == out_.size()) {
    head_ = 0;
    // Idle connections keep no buffers.
    if (out_.capacity() > 8) std::vector<segment>().swap(out_);
    else out_.clear();
  } else if (head_ > 64 && head_ * 2 > out_.size()) {
    out_.erase(out_.begin(), out_.begin() + static_cast<std::ptrdiff_t>(head_));
    head_ = 0;
  }
}

/// False if nothing more can be written now.
bool connection::write_some() {
  const auto wrote = channel_->write(next_output());
  switch (wrote.state) {
    case tls::progress::done:
      counters_->out.fetch_add(wrote.bytes, std::memory_order_relaxed);
      consume(wrote.bytes);
      write_deadline_ = clock::time_point::max();
      driver_->sent(wrote.bytes);
      return true;
    case tls::progress::want_read: wait_readable(); break;
    case tls::progress::want_write: break;
    default: end(ending::failed); return false;
  }
  await_room();
  return false;
}

void connection::await_room() {
  wait_writable();
  if (write_deadline_ != clock::time_point::max()) return;
  write_deadline_ = io_.now() + write_timeout_;
  refresh_deadline();
}

void connection::flush() {
  if (phase_ != phase::open && phase_ != phase::ending) return;
  const bool had_output = queued_ > 0;
  std::size_t written = 0;
  for (std::optional<tcp_cork> cork;;) {
    if (queued_ < low_water && phase_ == phase::open) driver_->fill();
    if (phase_ == phase::over || queued_ == 0) break;
    if (!cork && queued_ > io_.output().size()) cork.emplace(socket_);
    const auto old = queued_;
    if (!write_some()) return;
    written += old > queued_ ? old - queued_ : 0;
    if (written > burst_max && queued_ > 0) return await_room();
  }
  if (phase_ == phase::over) return;
  if (had_output || written > 0) driver_->drained();
  if (phase_ == phase::ending && queued_ == 0) {
    channel_->shutdown();
    phase_ = phase::lingering;
    driver_deadline_ = io_.now() + linger_interval;
    refresh_deadline();
    linger_read();
  }
}

void connection::linger_read() {
  // The bytes are of no interest any more, not even their decryption.
  for (int reads = 0; reads < linger_reads_max; ++reads) {
    const auto n = ::recv(socket_.native_handle(), io_.input().data(), io_.input().size(), 0);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) break;
    if (n <= 0) return end(ending::finished);
  }
  wait_readable();
}

/// A closed socket replies to any incoming byte, such as a ping, with a reset and discards its send queue. That queue
/// can hold megabytes for a slow reader, so the socket stays open while the queue shrinks.
void connection::check_delivery() {
  if (delivered_) return end(ending::finished);
  int left = 0;
  if (::ioctl(socket_.native_handle(), SIOCOUTQ, &left) != 0) left = 0;
  if (left > 0) {
    if (left != std::exchange(unacknowledged_, left)) write_deadline_ = io_.now() + write_timeout_;
    return set_deadline(io_.now() + linger_interval);
  }
  delivered_ = true;
  unacknowledged_ = 0;
  write_deadline_ = clock::time_point::max();
  const auto longer = driver_->delivered();
  if (longer == clock::duration::zero()) return end(ending::finished);
  set_deadline(io_.now() + longer);
}

void connection::end_after_flush() {
  if (phase_ != phase::open) return;
  phase_ = phase::ending;
  paused_ = true;
  touch();
}

void connection::end(ending why) {
  if (phase_ == phase::over) return;
  const bool goodbye = phase_ == phase::open && why != ending::failed && why != ending::aborted;
  phase_ = phase::over;
  if (goodbye) channel_->shutdown();
  boost::system::error_code ignored;
  socket_.close(ignored);
  io_.forget(*this);
  std::vector<segment>().swap(out_);
  head_ = offset_ = queued_ = 0;
  auto last = std::move(driver_);
  guarded("http", [&] { last->closed(why); });
  // The driver may be on the stack, and so may be our caller.
  io_.bury(std::shared_ptr<driver>(std::move(last)));
  const auto self = shared_from_this();
  io_.bury(self);
  io_.move_out(*this);
  tenancy_.reset();
  account_.reset();
}

void connection::set_deadline(clock::time_point when) {
  driver_deadline_ = when;
  refresh_deadline();
}

void connection::refresh_deadline() {
  io_.expire_at(*this, std::min({driver_deadline_, write_deadline_, final_deadline_}));
}

void connection::expired() {
  if (phase_ == phase::over) return;
  if (final_deadline_ <= io_.now()) return end(ending::finished);
  if (write_deadline_ <= io_.now() && (queued_ > 0 || unacknowledged_ > 0)) return end(ending::timed_out);
  if (driver_deadline_ > io_.now()) return refresh_deadline();
  driver_deadline_ = clock::time_point::max();
  if (final_deadline_ != clock::time_point::max()) io_.expire_at(*this, final_deadline_);
  switch (phase_) {
    case phase::handshake: return end(ending::timed_out);
    case phase::lingering: return check_delivery();
    case phase::open: return driver_->deadline_passed();
    default: return;
  }
}

} // namespace troupe::net::http
