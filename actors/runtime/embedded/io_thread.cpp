#include "actors/runtime/embedded/io_thread.hpp"
#include "net/asio/guard.hpp"
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <pthread.h>
#include <spdlog/spdlog.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::actors::runtime {

io_thread::io_thread() : guard_(boost::asio::make_work_guard(*context_)) {
  thread_ = std::thread([context = context_] {
    net::run_guarded("runtime", *context);
  });
}

io_thread::~io_thread() {
  context_->stop();
  // The last owner may be a handler on the thread itself.
  if (thread_.get_id() == std::this_thread::get_id())
    thread_.detach();
  else
    thread_.join();
}

void io_thread::post(std::function<void()> work) { boost::asio::post(*context_, std::move(work)); }

void tell_end(const std::shared_ptr<io_thread>& io, std::uint32_t pid, std::function<void()> ended) {
  if (pid == 0 || !ended) return;
  io->post([ended = std::move(ended), io = std::weak_ptr(io), pid] {
    auto alive = io.lock();
    if (!alive) return;
    int handle = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
    if (handle < 0) return ended(); // Better too early than never.
    auto process = std::make_shared<boost::asio::posix::stream_descriptor>(alive->context(), handle);
    process->async_wait(boost::asio::posix::stream_descriptor::wait_read, [process, ended](auto ec) {
      if (!ec) ended();
    });
  });
}

void repeat_on(boost::asio::io_context& io, std::chrono::seconds delay, std::function<std::chrono::seconds()> step) {
  const auto timer = std::make_shared<boost::asio::steady_timer>(io, delay);
  timer->async_wait([&io, timer, step = std::move(step)](const boost::system::error_code& canceled) {
    if (canceled) return;
    std::chrono::seconds next{30};
    try {
      next = step();
    } catch (const std::exception& thrown) {
      spdlog::error("runtime: handler_threw what=\"{}\"", thrown.what());
    }
    repeat_on(io, next, step);
  });
}

} // namespace troupe::actors::runtime
