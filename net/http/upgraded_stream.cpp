#include "net/http/upgraded_stream.hpp"
#include "net/http/connection.hpp"

namespace troupe::net::http {

namespace {

/// Bytes kept for a consumer that has not started or has paused; then the socket is not read.
constexpr std::size_t early_max = 64 * 1024;
/// A reader may pause for long, as in `kubectl exec ... | less`, and SPDY clients report a dropped connection as
/// success. The value is the kubelet's default for idle streaming connections.
constexpr auto stall_timeout = std::chrono::hours(4);
/// Clients send pings while they work through their receive buffer. Proxies, and some operating systems, drop that
/// buffer when a ping causes a reset, so the peer gets this long to close first.
constexpr auto peer_close_timeout = std::chrono::minutes(5);

class upgraded_driver final : public driver {
public:
  explicit upgraded_driver(std::shared_ptr<upgraded_stream> stream) : stream_(std::move(stream)) {}
  void opened() override {}
  void received(std::string_view bytes) override { stream_->received(bytes); }
  void peer_ended() override { stream_->peer_ended(); }
  void sent(std::size_t bytes) override { stream_->sent(bytes); }
  void deadline_passed() override { stream_->expired(); }
  clock::duration delivered() override {
    stream_->ended();
    return peer_close_timeout;
  }
  void closed(ending) override { stream_->ended(); }

private:
  std::shared_ptr<upgraded_stream> stream_;
};

} // namespace

backlog::~backlog() {
  if (of_all_) of_all_->fetch_sub(pending_.load(), std::memory_order_relaxed);
}

std::optional<std::size_t> backlog::add(std::size_t bytes, std::size_t max) {
  if (of_all_) of_all_->fetch_add(bytes, std::memory_order_relaxed);
  const auto total = pending_.fetch_add(bytes) + bytes;
  // One piece may be larger than the bound: it leaves as soon as the peer reads.
  if (total > max && total != bytes) return {};
  return total;
}

void backlog::sent(std::size_t bytes) {
  auto before = pending_.load(std::memory_order_relaxed);
  std::size_t after = 0;
  do {
    after = before > bytes ? before - bytes : 0;
  } while (!pending_.compare_exchange_weak(before, after));
  if (of_all_) of_all_->fetch_sub(before - after, std::memory_order_relaxed);
  if (before == 0 || after != 0) return;
  std::function<void()> callback;
  {
    const std::lock_guard lock(mutex_);
    callback = on_drained_;
  }
  if (callback) callback();
}

void backlog::on_drained(std::function<void()> callback) {
  // Swapped, so that the old one ends after the lock: it may own what calls back into here.
  const std::lock_guard lock(mutex_);
  on_drained_.swap(callback);
}

upgraded_stream::upgraded_stream(std::shared_ptr<loop> io, std::size_t pending_max, backlog::shared_count of_all)
    : io_(std::move(io)), pending_max_(pending_max), backlog_(std::move(of_all)) {}

void upgraded_stream::start(std::function<void(std::string_view)> on_data, std::function<void()> on_close) {
  auto both = std::make_shared<callbacks>(callbacks{std::move(on_data), std::move(on_close)});
  io_->submit({shared_from_this(), verb_start, nullptr, std::move(both)});
}

std::optional<std::size_t> upgraded_stream::write(std::string bytes) {
  if (closed() || closing_.load(std::memory_order_acquire)) return {};
  const auto size = bytes.size();
  if (size == 0) return pending();
  const auto total = backlog_.add(size, pending_max_);
  if (!total) {
    ask(verb_abort);
    return {};
  }
  if (!io_->submit({shared_from_this(), verb_write, std::make_shared<const std::string>(std::move(bytes))})) return {};
  return total;
}

void upgraded_stream::expire_after(std::chrono::milliseconds time) {
  if (closed()) return;
  io_->submit({shared_from_this(), verb_expire, nullptr, std::make_shared<std::chrono::milliseconds>(time)});
}

void upgraded_stream::expired() {
  if (link_ != nullptr) link_->end(ending::timed_out);
}

void upgraded_stream::ask(int what) {
  if (closed()) return;
  if (what == verb_close || what == verb_abort) closing_.store(true, std::memory_order_release);
  io_->submit({shared_from_this(), what});
}

void upgraded_stream::run(command& what) {
  switch (what.what) {
    case verb_start:
      callbacks_ = std::static_pointer_cast<callbacks>(what.extra);
      if (over_) {
        // The peer has said everything and left before anybody listened.
        const auto last = std::move(callbacks_);
        if (!early_.empty()) last->on_data(std::exchange(early_, {}));
        last->on_close();
      } else if (!early_.empty()) {
        received({});
      }
      return;
    case verb_write:
      if (link_ != nullptr) link_->send(std::move(what.bytes));
      return;
    case verb_pause:
      paused_ = true;
      if (link_ != nullptr) link_->pause_reading();
      return;
    case verb_resume:
      paused_ = false;
      received({});
      if (link_ != nullptr && !paused_) link_->resume_reading();
      return;
    case verb_close:
      if (link_ != nullptr) link_->end_after_flush();
      return;
    case verb_abort:
      if (link_ != nullptr) link_->end(ending::aborted);
      return;
    case verb_expire: {
      const auto time = *static_cast<std::chrono::milliseconds*>(what.extra.get());
      if (link_ != nullptr) link_->set_deadline(time.count() == 0 ? clock::time_point::max() : io_->now() + time);
      return;
    }
    default: return;
  }
}

void upgraded_stream::attach(connection& link, std::string early) {
  link_ = &link;
  early_ = std::move(early);
  link.set_deadline(clock::time_point::max());
  link.set_write_timeout(stall_timeout);
  link.replace(std::make_unique<upgraded_driver>(shared_from_this()));
  if (early_.size() >= early_max) link.pause_reading();
  else link.resume_reading();
}

void upgraded_stream::received(std::string_view bytes) {
  if (!callbacks_ || paused_ || !early_.empty()) {
    early_ += bytes;
    if (!callbacks_ || paused_) {
      if (early_.size() >= early_max && link_ != nullptr) link_->pause_reading();
      return;
    }
  }
  const auto consumer = callbacks_;
  if (early_.empty()) {
    if (!bytes.empty()) consumer->on_data(bytes);
    return;
  }
  const auto kept = std::move(early_);
  early_.clear();
  consumer->on_data(kept);
  if (link_ != nullptr && !paused_) link_->resume_reading();
}

void upgraded_stream::peer_ended() {
  if (link_ != nullptr) link_->end_after_flush();
}

void upgraded_stream::ended() {
  link_ = nullptr;
  over_ = true;
  closed_.store(true, std::memory_order_release);
  backlog_.on_drained({});
  if (!callbacks_) return;
  const auto last = std::move(callbacks_);
  if (!early_.empty()) last->on_data(std::exchange(early_, {}));
  last->on_close();
}

} // namespace troupe::net::http
