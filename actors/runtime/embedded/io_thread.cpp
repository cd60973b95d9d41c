#include "actors/runtime/embedded/io_thread.hpp"
#include "net/asio/guard.hpp"
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstring>
#include <pthread.h>
#include <set>
#include <spdlog/spdlog.h>
#include <sys/inotify.h>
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

std::uint64_t change_notifier::subscribe(const std::string& directory, std::function<void()> changed) {
  if (!file_.is_open()) {
    int n = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (n < 0) return 0;
    file_.assign(n);
    wait();
  }
  // The kernel gives the same watch for the same directory.
  int watch = ::inotify_add_watch(file_.native_handle(), directory.c_str(),
                                  IN_MODIFY | IN_CREATE | IN_MOVED_TO | IN_DELETE | IN_DELETE_SELF | IN_ONLYDIR);
  if (watch < 0) return 0;
  ++users_[watch];
  subscribers_[++tickets_] = {watch, std::move(changed)};
  return tickets_;
}

void change_notifier::unsubscribe(std::uint64_t ticket) {
  auto found = subscribers_.find(ticket);
  if (found == subscribers_.end()) return;
  auto watch = found->second.watch;
  subscribers_.erase(found);
  if (--users_[watch] > 0) return;
  users_.erase(watch);
  ::inotify_rm_watch(file_.native_handle(), watch);
}

void change_notifier::wait() {
  file_.async_read_some(boost::asio::buffer(buffer_), [weak = weak_from_this()](auto ec, std::size_t size) {
    auto me = weak.lock();
    if (ec || !me) return;
    me->read(size);
    me->wait();
  });
}

void change_notifier::read(std::size_t size) {
  std::set<int> touched;
  bool all = false;
  for (std::size_t at = 0; at + sizeof(inotify_event) <= size;) {
    inotify_event event;
    std::memcpy(&event, buffer_ + at, sizeof event);
    all = all || (event.mask & IN_Q_OVERFLOW);
    touched.insert(event.wd);
    at += sizeof event + event.len;
  }
  // A subscriber may come or go while it is told.
  std::vector<std::uint64_t> tickets;
  for (auto& [ticket, s] : subscribers_)
    if (all || touched.contains(s.watch)) tickets.push_back(ticket);
  for (auto ticket : tickets)
    if (auto found = subscribers_.find(ticket); found != subscribers_.end()) {
      auto changed = found->second.changed;
      changed();
    }
}

} // namespace troupe::actors::runtime
