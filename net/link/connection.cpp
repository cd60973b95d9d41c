#include "net/link/connection.hpp"
#include "net/asio/address.hpp"
#include "net/asio/operations.hpp"
#include <algorithm>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <cstring>
#include <fmt/format.h>
#include <netinet/tcp.h>
#include <span>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::net::link {

namespace {

using boost::system::error_code;

/// What is longer is left to the endpoint's thread: encrypting it would hold up who says it.
constexpr std::size_t short_max = 16U << 10;

std::span<const unsigned char> octets(std::string_view said) {
  return {reinterpret_cast<const unsigned char*>(said.data()), said.size()};
}

/// The system knows of bytes that this side has not seen yet: parts of a TLS record, or what came while this process
/// stood still.
std::chrono::milliseconds since_last_byte(int fd) {
  tcp_info facts{};
  socklen_t size = sizeof facts;
  if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &facts, &size) != 0) return std::chrono::hours(24);
  return std::chrono::milliseconds(facts.tcpi_last_data_recv);
}

} // namespace

connection::connection(asio::ip::tcp::socket socket, std::chrono::milliseconds silence,
                       std::shared_ptr<send_budget> budget)
    : socket_(std::move(socket)), local_(socket_.get_executor()), timer_(socket_.get_executor()),
      life_(socket_.get_executor()), soon_(socket_.get_executor()), resume_(socket_.get_executor()), silence_(silence),
      backlog_(std::move(budget)) {
  error_code error;
  auto remote = socket_.remote_endpoint(error);
  if (!error) address_ = text::join_host_port(from_asio(remote.address()).to_string(), remote.port());
}

void connection::handshake(const tls::context& context, tls::role side, std::chrono::milliseconds limit,
                           done_handler done) {
  error_code ignored;
  socket_.non_blocking(true, ignored);
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  // Else the system tries for a quarter of an hour. It counts a peer that lives and does not read as well: that one has
  // more time than a silent one, which is noticed by its silence.
  constexpr int limits_without_reading = 5;
  auto unacknowledged_ms = static_cast<unsigned>(limits_without_reading * silence_.count());
  ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &unacknowledged_ms, sizeof unacknowledged_ms);
  tls_ = std::make_unique<tls::channel>(socket_.native_handle(), context, side);
  start_timer(timer_, limit, [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->shut();
  });
  go_on(std::move(done));
}

/// With the handshake, as often as the socket is ready for it.
void connection::go_on(done_handler done) {
  const auto state = shut_ ? tls::progress::failed : tls_->handshake();
  if (state == tls::progress::want_read || state == tls::progress::want_write) {
    using socket = asio::ip::tcp::socket;
    const auto what = state == tls::progress::want_read ? socket::wait_read : socket::wait_write;
    return socket_.async_wait(what, [self = shared_from_this(), done = std::move(done)](error_code) mutable {
      self->go_on(std::move(done));
    });
  }
  timer_.cancel();
  if (state == tls::progress::done) {
    read_peer();
    return done(std::nullopt);
  }
  const auto why = shut_ ? "timed out" : tls_->error().empty() ? "connection closed" : tls_->error();
  shut();
  done(fmt::format("handshake with {}: {}", address_, why));
}

bool connection::is_revoked_by(const tls::context& current) {
  const std::lock_guard guard(mutex_);
  return tls_ && tls_->is_revoked_by(current);
}

void connection::read_peer() {
  speaks_http_ = tls_->alpn() == http_protocol;
  knows_asides_ = tls_->alpn() == aside_protocol;
  auto who = tls_->peer();
  peer_ = {std::move(who.common_name), std::move(who.organizations), std::move(who.dns_names)};
}

error_or<int> connection::attach(judge j, std::function<void()> closed) {
  // A frame is copied several times before an actor gets it, and a proxy takes about 400 bytes.
  const untrusted_limits limits{.response_bytes = backlog_.limit() / 4, .proxies = backlog_.limit() / 1024};
  return begin(std::make_unique<basp_filter>(std::move(j), std::move(hearer_), limits), std::move(closed));
}

error_or<int> connection::relay() {
  settled();
  return begin(nullptr, {});
}

error_or<int> connection::begin(std::unique_ptr<basp_filter> filter, std::function<void()> closed) {
  int fds[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    return failure(error::from_errno("socketpair", errno));
  auto filters = std::make_shared<std::unique_ptr<basp_filter>>(std::move(filter)); // What is dispatched is copied.
  dispatch([self = shared_from_this(), fd = fds[0], filters, closed = std::move(closed)]() mutable {
    if (self->shut_) {
      ::close(fd);
      if (closed) closed();
      return;
    }
    self->filter_ = std::move(*filters);
    self->closed_ = std::move(closed);
    error_code error;
    self->local_.assign(asio::local::stream_protocol(), fd, error);
    if (error) {
      ::close(fd);
      return self->shut();
    }
    constexpr std::size_t part = 65536;
    self->in_.resize(part);
    self->out_.resize(part);
    self->inbound();
    self->outbound();
    if (self->filter_) self->listen_for_life(self->heard_ + self->silence_);
  });
  return fds[1];
}

void connection::dispatch(std::function<void()> task) { asio::dispatch(socket_.get_executor(), std::move(task)); }

void connection::post(step next) {
  asio::post(socket_.get_executor(), [self = shared_from_this(), next] { (*self.*next)(); });
}

void connection::await(asio::socket_base::wait_type direction, step next) {
  socket_.async_wait(direction, [self = shared_from_this(), next](error_code) { (*self.*next)(); });
}

void connection::close() {
  dispatch([self = shared_from_this()] { self->shut(); });
}

void connection::expect_settled(std::chrono::milliseconds limit) {
  if (shut_ || settled_) return;
  start_timer(timer_, limit, [weak = weak_from_this()] {
    auto self = weak.lock();
    if (!self || self->settled_) return;
    spdlog::info("link: silent_peer peer={} address={} why=\"timed out waiting for the peer's hello message\"",
                 self->peer_.common_name, self->address_);
    self->shut();
  });
}

void connection::settled() {
  dispatch([self = shared_from_this()] {
    self->settled_ = true;
    self->timer_.cancel();
  });
}

void connection::set_process(const std::string& process) {
  dispatch([self = shared_from_this(), name = process] { self->backlog_.set_process(name); });
}

std::size_t connection::queued_bytes() {
  const std::lock_guard guard(mutex_);
  return backlog_.bytes() + waiting_.size() + asides_.size() + partly_received_;
}

void connection::shut() {
  if (shut_) return;
  error_code ignored;
  {
    std::lock_guard guard(mutex_); // Who says something now must not write to a descriptor that is another's by then.
    shut_ = true;
    socket_.close(ignored);
  }
  timer_.cancel();
  life_.cancel();
  soon_.cancel();
  resume_.cancel();
  local_.close(ignored);
  backlog_.clear();
  if (auto closed = std::exchange(closed_, nullptr)) closed();
}

void connection::listen_for_life(std::chrono::steady_clock::time_point until) {
  start_timer(life_, until, [weak = weak_from_this()] {
    auto self = weak.lock();
    if (!self || self->shut_) return;
    auto now = std::chrono::steady_clock::now();
    if (!self->listening_) return self->listen_for_life(now + self->silence_);
    auto heard = std::max(self->heard_, now - since_last_byte(self->socket_.native_handle()));
    if (auto due = heard + self->silence_; now < due) return self->listen_for_life(due);
    spdlog::info("link: silent_peer peer={} address={} why=\"no data received for {} ms\"", self->peer_.common_name,
                 self->address_, self->silence_.count());
    self->shut();
  });
}

/// `listening_` stays false, so the pause is not taken for silence of the peer.
void connection::pause_reading() {
  constexpr std::chrono::milliseconds poll_interval{10}, report_after{2000};
  if (shut_) return;
  paused_for_ += poll_interval;
  if (paused_for_ >= report_after)
    overflow_ = "the link was paused, because the worker sent messages faster than the server handled them";
  start_timer(resume_, poll_interval, [self = shared_from_this()] { self->inbound(); });
}

void connection::report_violation() {
  if (const char* violation = filter_ ? filter_->take_violation() : nullptr) overflow_ = violation;
}

void connection::throttle_reading(std::size_t received_bytes) {
  if (!filter_ || !filter_->is_untrusted()) return;
  const auto now = std::chrono::steady_clock::now();
  const auto delay = throttle_.charge(filter_->take_frame_count(), received_bytes, now);
  if (delay == throttle::clock::duration::zero()) return;
  next_read_ = now + delay;
  overflow_ = "the link was throttled, because the worker exceeded its rate of messages or bytes";
}

void connection::inbound() {
  if (const auto due = std::exchange(next_read_, {}); due != next_read_ && !shut_)
    return start_timer(resume_, due, [self = shared_from_this()] { self->inbound(); });
  if (must_pause_ && must_pause_()) return pause_reading();
  paused_for_ = std::chrono::milliseconds(0);
  heard_ = std::chrono::steady_clock::now();
  listening_ = true;
  std::unique_lock guard(mutex_);
  const bool ahead = tls_->has_buffered(); // For this the socket does not signal again.
  guard.unlock();
  if (!ahead) return await(asio::socket_base::wait_read, &connection::read);
  post(&connection::read);
}

void connection::read() try {
  if (shut_) return;
  tls::outcome got;
  {
    std::lock_guard guard(mutex_);
    got = tls_->read(in_);
  }
  if (got.state == tls::progress::want_read) return await(asio::socket_base::wait_read, &connection::read);
  // TLS itself may have to write during a read.
  if (got.state == tls::progress::want_write) return await(asio::socket_base::wait_write, &connection::read);
  listening_ = false;
  const std::string_view said(in_.data(), got.bytes);
  // The filter passes a worker's frame in one piece, and a large one must not keep its memory.
  if (clean_.capacity() > 2 * in_.size()) std::vector<unsigned char>().swap(clean_);
  clean_.clear();
  const bool is_valid = got.state == tls::progress::done && (!filter_ || filter_->inbound(octets(said), clean_));
  report_violation();
  if (!is_valid) return shut();
  throttle_reading(got.bytes);
  traffic_ += got.bytes;
  partly_received_ = filter_ ? filter_->buffered_bytes() : 0;
  if (partly_received_ > backlog_.limit() / 2) {
    overflow_ = "the link was closed, because a received message was too large for the memory budget";
    return shut();
  }
  const auto pass = filter_ ? asio::buffer(clean_) : asio::buffer(in_.data(), got.bytes);
  if (pass.size() == 0) return inbound();
  asio::async_write(local_, pass, [self = shared_from_this()](error_code e, std::size_t) {
    if (e) self->shut();
    else self->inbound();
  });
} catch (...) {
  shut(); // The peer dials again; a link that no longer reads would look alive.
  throw;
}

void connection::outbound() {
  local_.async_read_some(asio::buffer(out_), [self = shared_from_this()](error_code error, std::size_t n) {
    const std::string_view said(self->out_.data(), n);
    if (self->shut_) return;
    if (error && self->held_) {
      self->output_ended_ = true;
      return;
    }
    if (error || (self->filter_ && !self->filter_->outbound(octets(said)))) {
      self->report_violation();
      return self->shut();
    }
    const std::uint64_t open = self->filter_ ? self->filter_->unfinished() : 0;
    if (!self->held_) {
      self->pass(said, open);
    } else if (!self->backlog_.push({std::string(said), open}, std::chrono::steady_clock::now())) {
      self->overflow_ = "the link was closed, because its unsent messages exceeded the memory budget";
      return self->shut();
    }
    if (self->filter_ || !self->held_) self->outbound();
  });
}

/// Sends one chunk per call, so that a long backlog does not delay other connections.
void connection::resume_output() {
  held_ = false;
  if (!filter_) return outbound();
  if (backlog_.empty()) {
    if (output_ended_) shut();
    return;
  }
  const auto next = backlog_.pop();
  pass(next.data, next.unfinished);
  if (!std::exchange(held_, true)) post(&connection::write);
}

/// To the peer, what CAF has said, and, where one of its frames ends, what was said past it.
void connection::pass(std::string_view said, std::uint64_t open) {
  const std::lock_guard guard(mutex_);
  traffic_ += said.size();
  if (open <= said.size()) {
    waiting_ += said.substr(0, said.size() - open);
    waiting_ += std::exchange(asides_, {});
    said.remove_prefix(said.size() - open);
  }
  waiting_ += said;
  passed_ = waiting_.size();
  midway_ = open > 0;
  if (!blocked_) flush();
  held_ = sent_ < passed_;
}

bool connection::say(std::uint64_t to, std::string_view said, haste h) {
  if (!knows_asides_) return false;
  std::lock_guard guard(mutex_);
  if (shut_) return true;
  if (waiting_.size() - sent_ + asides_.size() > backlog_.limit() / 4) {
    overflow_ = "Raft messages were dropped, because the link did not send them in time";
    return true;
  }
  traffic_ += said.size();
  (midway_ ? asides_ : waiting_) += aside_frame(to, said);
  if (midway_ || blocked_ || write_due_) return true;
  if (h == haste::soon) {
    said_soon_ = true;
    if (!std::exchange(soon_due_, true)) post(&connection::write_soon);
  } else if (waiting_.size() - sent_ <= short_max) {
    flush();
  } else {
    write_due_ = true;
    post(&connection::write);
  }
  return true;
}

/// As long as there is something to say now and then, one alarm after another is cheaper than one for each.
void connection::write_soon() {
  constexpr auto soon = std::chrono::milliseconds(10);
  {
    std::lock_guard guard(mutex_);
    soon_due_ = std::exchange(said_soon_, false);
    if (!soon_due_) return;
  }
  start_timer(soon_, soon, [weak = weak_from_this()] {
    auto self = weak.lock();
    if (!self || self->shut_) return;
    self->write();
    self->write_soon();
  });
}

/// On the endpoint's thread: what waits, as far as the peer takes it.
void connection::write() {
  if (shut_) return;
  std::unique_lock guard(mutex_);
  write_due_ = false;
  if (!blocked_) flush();
  const bool go_on = held_ && sent_ >= passed_; // What is said meanwhile must not keep CAF waiting without an end.
  guard.unlock();
  if (go_on) resume_output();
}

void connection::await_writable() { await(asio::socket_base::wait_write, &connection::unblock); }

void connection::unblock() {
  {
    std::lock_guard guard(mutex_);
    blocked_ = false;
  }
  write();
}

/// With the lock, on any thread.
void connection::flush() {
  while (sent_ < waiting_.size()) {
    const auto wrote = tls_->write(std::string_view(waiting_).substr(sent_));
    sent_ += wrote.bytes;
    if (wrote.state == tls::progress::done) continue;
    blocked_ = true;
    if (constexpr std::size_t useless_max = 1U << 20; sent_ > useless_max) {
      waiting_.erase(0, sent_);
      passed_ -= std::min(passed_, std::exchange(sent_, 0));
    }
    return post(wrote.state == tls::progress::want_write ? &connection::await_writable : &connection::shut);
  }
  constexpr std::size_t kept_max = 1U << 20;
  if (waiting_.capacity() > kept_max) std::string().swap(waiting_);
  waiting_.clear();
  sent_ = passed_ = 0;
}

} // namespace troupe::net::link
