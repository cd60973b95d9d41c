#include "tools/bench/lane.hpp"
#include "tools/bench/h2_lane.hpp"
#include <fmt/format.h>
#include <utility>

namespace troupe::tools::bench {

namespace tls = net::tls;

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

} // namespace troupe::tools::bench
