#pragma once
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>

namespace troupe::actors::runtime {

/// A thread on which the runtime waits for descriptors: processes, terminals, sockets, files that change.
/// Everything on it runs without locks, because nothing else touches what it owns.
class io_thread {
public:
  io_thread();
  /// Stops: pending operations are cancelled, their handlers destroyed.
  ~io_thread();
  io_thread(const io_thread&) = delete;
  io_thread& operator=(const io_thread&) = delete;

  [[nodiscard]] boost::asio::io_context& context() noexcept { return *context_; }
  void post(std::function<void()> work);

private:
  /// Shared with the thread, which may be the last to let go of this object.
  std::shared_ptr<boost::asio::io_context> context_ = std::make_shared<boost::asio::io_context>(1);
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard_;
  std::thread thread_;
};

/// Calls `ended` on the io thread when the process exits, or at once if it cannot be found. Does nothing for PID 0.
void tell_end(const std::shared_ptr<io_thread>& io, std::uint32_t pid, std::function<void()> ended);

/// Calls `step` after `delay`, and then after each delay that it returns, until the context stops.
void repeat_on(boost::asio::io_context& io, std::chrono::seconds delay, std::function<std::chrono::seconds()> step);

/// Tells when something in a directory changes. One inotify instance for all who ask: the kernel allows a user only
/// 128. Lives on the io thread.
class change_notifier : public std::enable_shared_from_this<change_notifier> {
public:
  explicit change_notifier(boost::asio::io_context& io) : file_(io) {}

  /// Calls `changed` after each burst of changes in the directory, until `unsubscribe`. 0: it cannot be watched.
  std::uint64_t subscribe(const std::string& directory, std::function<void()> changed);
  void unsubscribe(std::uint64_t ticket);

private:
  struct subscriber {
    int watch = -1;
    std::function<void()> changed;
  };
  void wait();
  void read(std::size_t size);

  boost::asio::posix::stream_descriptor file_;
  std::map<std::uint64_t, subscriber> subscribers_;
  std::map<int, int> users_; ///< of a watch
  std::uint64_t tickets_ = 0;
  char buffer_[16 * 1024];
};

} // namespace troupe::actors::runtime
