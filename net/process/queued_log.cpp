#include "net/process/queued_log.hpp"
#include "net/process/limited_logger.hpp"
#include "net/process/log_output.hpp"
#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace troupe::net::process {

namespace {

/// The writer's thread shares it with the sink, because a thread that hangs cannot be joined.
struct log_line_queue {
  void append(const spdlog::details::log_msg& message) {
    spdlog::memory_buf_t line;
    formatter->format(message, line);
    waiting.append(line.data(), line.size());
    ++accepted;
  }

  void await_written(std::unique_lock<std::mutex>& lock, std::chrono::milliseconds timeout) {
    if (!progressed.wait_for(lock, timeout, [this, wanted = accepted] { return written >= wanted; })) lags = true;
  }

  void write_until_closed(int descriptor) {
    log_output own(descriptor);
    auto& output = descriptor == STDERR_FILENO ? standard_error_output() : own;
    std::unique_lock lock(mutex);
    for (;;) {
      has_work.wait(lock, [this] { return is_closed || !waiting.empty(); });
      if (waiting.empty()) return;
      const auto reported = std::exchange(dropped, 0U);
      if (reported > 0) {
        const auto notice = "log: lines_dropped count=" + std::to_string(reported);
        append(spdlog::details::log_msg("troupe", spdlog::level::warn, notice));
      }
      const auto batch = std::exchange(waiting, {});
      const auto last = accepted;
      lock.unlock();
      const auto lost = static_cast<std::size_t>(std::ranges::count(output.write(batch), '\n'));
      lock.lock();
      // The notice is the last line. If it is lost, the next one includes its count.
      dropped += lost > 0 && reported > 0 ? lost - 1 + reported : lost;
      written = last;
      if (waiting.empty()) lags = false;
      progressed.notify_all();
    }
  }

  std::mutex mutex; ///< Guards all members, and is never held during a write.
  std::condition_variable has_work, progressed;
  std::unique_ptr<spdlog::formatter> formatter = std::make_unique<spdlog::pattern_formatter>();
  std::string waiting;
  std::size_t accepted = 0, written = 0, dropped = 0; ///< In lines
  bool lags = false, is_closed = false;
};

class queued_sink final : public spdlog::sinks::sink {
public:
  queued_sink(int descriptor, std::size_t bytes_max) : bytes_max_(bytes_max) {
    // The thread inherits the mask. It must not receive the signals that the main thread will wait for.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    std::thread([queue = queue_, descriptor] { queue->write_until_closed(descriptor); }).detach();
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }
  ~queued_sink() override {
    std::unique_lock lock(queue_->mutex);
    queue_->is_closed = true;
    queue_->has_work.notify_one();
    queue_->await_written(lock, flush_timeout);
  }

  void log(const spdlog::details::log_msg& message) override {
    std::unique_lock lock(queue_->mutex);
    if (queue_->waiting.size() >= bytes_max_) {
      ++queue_->dropped;
      return;
    }
    queue_->append(message);
    queue_->has_work.notify_one();
    // A warning may be the last line before a crash. After one timeout, no caller waits until the writer has caught up.
    if (message.level >= spdlog::level::warn && !queue_->lags) queue_->await_written(lock, warning_timeout);
  }
  void flush() override {
    std::unique_lock lock(queue_->mutex);
    queue_->await_written(lock, flush_timeout);
  }
  void set_pattern(const std::string& pattern) override {
    set_formatter(std::make_unique<spdlog::pattern_formatter>(pattern));
  }
  void set_formatter(std::unique_ptr<spdlog::formatter> formatter) override {
    const std::scoped_lock lock(queue_->mutex);
    queue_->formatter = std::move(formatter);
  }

private:
  static constexpr std::chrono::milliseconds warning_timeout{5}, flush_timeout{2'000};
  std::size_t bytes_max_;
  std::shared_ptr<log_line_queue> queue_ = std::make_shared<log_line_queue>();
};

} // namespace

spdlog::sink_ptr queued_log_sink(int descriptor, std::size_t bytes_max) {
  return std::make_shared<queued_sink>(descriptor, bytes_max);
}

void log_to_standard_error() {
  if (::isatty(STDERR_FILENO) != 0)
    return spdlog::set_default_logger(limited_logger(std::make_shared<spdlog::sinks::stderr_color_sink_mt>()));
  spdlog::set_default_logger(limited_logger(queued_log_sink(STDERR_FILENO)));
  static const std::terminate_handler previous = std::get_terminate();
  std::set_terminate([] {
    flush_process_log();
    previous();
  });
}

void flush_process_log() {
  if (auto* logger = spdlog::default_logger_raw()) logger->flush();
}

} // namespace troupe::net::process
