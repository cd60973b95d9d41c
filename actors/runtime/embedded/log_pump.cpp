#include "actors/runtime/embedded/log_pump.hpp"
#include "actors/runtime/embedded/change_notifier.hpp"
#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>

namespace troupe::actors::runtime {

using streams::channel;

namespace {
/// A line longer than this is not a log line of ours: it is dropped in pieces.
constexpr std::size_t line_limit = 1024 * 1024;
} // namespace

log_pump::log_pump(boost::asio::io_context& io, weak_handle<> session, std::shared_ptr<change_notifier> notifier,
                   log_request request)
  : pump(std::move(session)), io_(io), notifier_(std::move(notifier)), request_(std::move(request)),
    formatter_(request_.options) {}

void log_pump::start() {
  if (request_.follow) watch();
  if (stopped_) return;
  const auto exists = reader_.open(request_.tail_lines);
  if (!exists) return end(exists.error().message());
  if (!*exists && !request_.follow)
    return end("failed to try resolving symlinks in path: open " +
               (request_.path.empty() ? "no log" : request_.path + ": " + std::strerror(ENOENT)));
  advance();
}

void log_pump::watch() {
  auto again = [weak = weak_from_this()] {
    if (auto me = weak.lock()) me->advance();
  };
  auto directories = request_.exit_signals;
  directories.push_back(std::filesystem::path(request_.path).parent_path());
  for (const auto& path : directories)
    if (!path.empty() && tickets_.emplace_back(notifier_->subscribe(path, again)) == 0 && errno != ENOENT)
      return end(std::string("failed to watch the log: ") + std::strerror(errno));
}

bool log_pump::read_chunk() {
  const auto got = reader_.read(rest_);
  if (!got) end(got.error().message());
  std::size_t at = 0;
  while (true) {
    auto newline = rest_.find('\n', at);
    if (newline == std::string::npos) break;
    if (!formatter_.append(std::string_view(rest_).substr(at, newline - at), ready_)) break;
    at = newline + 1;
  }
  rest_.erase(0, at);
  if (rest_.size() > line_limit) rest_.clear();
  return got.value_or(false);
}

void log_pump::await_credit() {
  if (std::exchange(stall_timer_runs_, true)) return;
  stall_timer_.expires_after(std::chrono::seconds(10));
  stall_timer_.async_wait([weak = weak_from_this(), grants = grants_](const boost::system::error_code& canceled) {
    const auto me = weak.lock();
    if (canceled || !me || me->stopped_) return;
    me->stall_timer_runs_ = false;
    if (me->grants_ == grants && me->reader_.release_deleted_file()) me->rest_.clear();
    if (!me->ready_.empty()) me->await_credit();
  });
}

void log_pump::send() {
  std::size_t at = 0;
  while (at < ready_.size() && credit_ > 0) {
    auto n = std::min({ready_.size() - at, streams::chunk_limit, static_cast<std::size_t>(credit_)});
    say(channel::out, ready_.substr(at, n));
    credit_ -= static_cast<std::int64_t>(n);
    at += n;
  }
  ready_.erase(0, at);
}

void log_pump::advance() {
  while (!stopped_) {
    send();
    if (!ready_.empty()) return await_credit();
    if (formatter_.full()) return end({});
    // Asked before the read: what was written before the end is then still read.
    bool growing = request_.follow && request_.running();
    if (read_chunk()) {
      // Others share this thread.
      if (!scheduled_) {
        scheduled_ = true;
        boost::asio::post(io_, [me = shared_from_this()] {
          me->scheduled_ = false;
          me->advance();
        });
      }
      return;
    }
    if (!ready_.empty()) continue;
    if (!growing) return end({});
    return; // The notifier calls again.
  }
}

void log_pump::grant(std::uint32_t bytes) {
  ++grants_;
  credit_ = std::min<std::int64_t>(credit_ + bytes, streams::initial_credit);
  if (!stopped_) advance();
}

void log_pump::end(std::string error) {
  if (stopped_) return;
  tell({pump_event::kind::closed, channel::out, {}, 0});
  finish(std::move(error));
  stop();
}

void log_pump::stop() {
  stopped_ = true;
  for (auto t : tickets_) notifier_->unsubscribe(t);
  tickets_.clear();
}

} // namespace troupe::actors::runtime
