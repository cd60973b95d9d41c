#include "actors/runtime/embedded/processes.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/text/strings.hpp"
#include <boost/asio/posix/stream_descriptor.hpp>
#include <csignal>
#include <spdlog/spdlog.h>
#include <sys/inotify.h>

namespace troupe::actors::runtime {

namespace {

/// Reports each file that appears in a directory.
class directory_watch : public std::enable_shared_from_this<directory_watch> {
public:
  directory_watch(io_thread& io, std::string path, std::function<void(std::string)> found)
      : file_(io.context()), path_(std::move(path)), found_(std::move(found)) {}

  bool open() {
    int n = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (n < 0) return false;
    file_.assign(n);
    return ::inotify_add_watch(n, path_.c_str(), IN_MOVED_TO | IN_CLOSE_WRITE | IN_ONLYDIR) >= 0;
  }

  /// Also what was there before: nothing that appears in between may be missed.
  void rescan() {
    for (auto& name : files::names(path_))
      if (!name.starts_with('.')) found_(name);
  }

  void wait() {
    file_.async_read_some(boost::asio::buffer(buffer_), [me = shared_from_this()](auto ec, std::size_t size) {
      if (ec) return;
      me->read(size);
      me->wait();
    });
  }

private:
  void read(std::size_t size) {
    for (std::size_t at = 0; at + sizeof(inotify_event) <= size;) {
      auto* event = reinterpret_cast<const inotify_event*>(buffer_ + at);
      if (event->mask & IN_Q_OVERFLOW)
        rescan();
      else if (event->len > 0 && event->name[0] != '.' &&
               std::string_view(event->name).find('.') == std::string_view::npos)
        found_(event->name);
      at += sizeof(inotify_event) + event->len;
    }
  }

  boost::asio::posix::stream_descriptor file_;
  std::string path_;
  std::function<void(std::string)> found_;
  alignas(inotify_event) char buffer_[16384];
};

} // namespace

std::uint64_t start_ticks(std::uint32_t pid) {
  auto text = files::read(fmt::format("/proc/{}/stat", pid), 4096).value_or("");
  // The command name may hold spaces and parentheses; the state follows the last one as field 3, the time is field 22.
  auto at = text.rfind(')');
  if (pid == 0 || at == std::string::npos) return 0;
  std::string_view rest = std::string_view(text).substr(at + 2);
  for (int field = 3; field < 22; ++field)
    text::take_until(rest, ' ');
  return text::leading_number<std::uint64_t>(rest);
}

bool is_running(std::uint32_t pid, std::uint64_t ticks) {
  if (pid == 0 || ticks == 0 || start_ticks(pid) != ticks) return false;
  auto text = files::read(fmt::format("/proc/{}/stat", pid), 4096).value_or("");
  auto at = text.rfind(')');
  return at != std::string::npos && at + 2 < text.size() && text[at + 2] != 'Z' && text[at + 2] != 'X';
}

std::optional<net::owned::process> running_process(std::uint32_t pid, std::uint64_t ticks) {
  return net::owned::process::verified(pid, [&] { return is_running(pid, ticks); });
}

bool signal_process(std::uint32_t pid, std::uint64_t ticks, int number) {
  const auto process = running_process(pid, ticks);
  return process && process->signal(number);
}

void kill_and_wait(const net::owned::process& process) {
  process.signal(SIGKILL);
  if (!process.wait(kill_timeout)) spdlog::warn("runtime: kill_timed_out pid={}", process.pid());
}

void exit_watcher::watch(const std::string& id, std::uint32_t pid) const {
  if (ended_) tell_end(io_, pid, [ended = ended_, id] { ended(id); });
}

void exit_watcher::start(const std::string& directory, std::function<void(std::string)> ended,
                         const health::reporter& problems) {
  ended_ = ended;
  for (auto& [id, pid] : adopted_)
    watch(id, pid);
  adopted_.clear();
  auto watcher = std::make_shared<directory_watch>(*io_, directory, std::move(ended));
  if (!watcher->open()) {
    problems.raise({"ContainerExitsNotWatched", directory, files::failure("inotify").value(),
                    "Raise fs.inotify.max_user_instances and restart the node."});
    return;
  }
  io_->post([watcher] {
    watcher->rescan();
    watcher->wait();
  });
}

} // namespace troupe::actors::runtime
