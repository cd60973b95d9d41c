#include "net/process/limited_logger.hpp"
#include "policies/text/log_limiter.hpp"
#include <condition_variable>
#include <csignal>
#include <mutex>
#include <thread>
#include <utility>

namespace troupe::net::process {

namespace {

class limiting_logger final : public spdlog::logger {
public:
  limiting_logger(spdlog::sink_ptr sink, std::chrono::milliseconds report_delay)
      : logger("troupe", std::move(sink)), report_delay_(report_delay) {
    // The thread inherits the mask. It must not receive the signals that the main thread will wait for.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    reporter_ = std::thread([this] { report_until_closed(); });
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }
  ~limiting_logger() override {
    {
      const std::scoped_lock lock(mutex_);
      is_closed_ = true;
    }
    changed_.notify_one();
    reporter_.join();
  }

protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    auto line = message;
    const auto payload = text::truncate_log_message({message.payload.data(), message.payload.size()});
    line.payload = payload;
    if (message.level < spdlog::level::info || admit(payload)) logger::sink_it_(line);
  }
  void flush_() override {
    report();
    logger::flush_();
  }

private:
  bool admit(std::string_view message) {
    const std::scoped_lock lock(mutex_);
    if (limiter_.admit(message, std::chrono::steady_clock::now())) return true;
    if (!std::exchange(has_suppressed_, true)) changed_.notify_one();
    return false;
  }

  void report() {
    std::unique_lock lock(mutex_);
    has_suppressed_ = false;
    const auto counts = limiter_.take_suppressed();
    lock.unlock();
    for (const auto& each : counts) {
      const auto notice = fmt::format("log: lines_suppressed kind=\"{}\" count={}", each.kind, each.lines);
      logger::sink_it_(spdlog::details::log_msg(name(), spdlog::level::warn, notice));
    }
  }

  void report_until_closed() {
    for (bool is_last = false; !is_last; report()) {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return is_closed_ || has_suppressed_; });
      is_last = changed_.wait_for(lock, report_delay_, [this] { return is_closed_; });
    }
  }

  std::chrono::milliseconds report_delay_;
  std::mutex mutex_; ///< Guards the limiter and the flags, and is never held while a sink runs.
  std::condition_variable changed_;
  text::log_limiter limiter_;
  bool has_suppressed_ = false, is_closed_ = false;
  std::thread reporter_;
};

} // namespace

std::shared_ptr<spdlog::logger> limited_logger(spdlog::sink_ptr sink, std::chrono::milliseconds report_delay) {
  return std::make_shared<limiting_logger>(std::move(sink), report_delay);
}

} // namespace troupe::net::process
