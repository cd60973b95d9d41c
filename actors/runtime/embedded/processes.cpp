#include "actors/runtime/embedded/processes.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/framework/health/problems/container_exits_not_watched.hpp"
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

std::string process_stat(std::uint32_t pid) {
  return files::read(fmt::format("/proc/{}/stat", pid), 4096).value_or("");
}

/// `number` is that of proc(5). The command name may hold spaces and parentheses; field 3 follows the last one.
std::uint64_t stat_field(std::string_view stat, int number) {
  const auto at = stat.rfind(") ");
  if (at == std::string_view::npos) return 0;
  stat.remove_prefix(at + 2);
  for (int field = 3; field < number; ++field)
    text::take_until(stat, ' ');
  return text::leading_number<std::uint64_t>(stat);
}

} // namespace

bool has_executed(std::uint32_t pid) {
  constexpr std::uint64_t forked_without_exec = 0x40; // PF_FORKNOEXEC
  return (stat_field(process_stat(pid), 9) & forked_without_exec) == 0;
}

/// Any command can take this name, but only the kernel sets the flag.
bool is_runc_init(std::uint32_t pid) {
  return process_stat(pid).find("(runc:[2:INIT])") != std::string::npos && !has_executed(pid);
}

std::uint64_t start_ticks(std::uint32_t pid) { return stat_field(process_stat(pid), 22); }

bool is_running(std::uint32_t pid, std::uint64_t ticks) {
  if (pid == 0 || ticks == 0 || start_ticks(pid) != ticks) return false;
  auto text = process_stat(pid);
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

bool wait_for_exec(std::uint32_t pid, std::uint64_t ticks, bool is_crun) {
  // The process of another runtime may never call exec.
  const auto is_init = [&] { return is_crun ? !has_executed(pid) : is_runc_init(pid); };
  const auto process = running_process(pid, ticks);
  // The intervals add up to 30 seconds.
  for (int interval_ms = 1; interval_ms < 245; ++interval_ms)
    if (!process || !is_init() || process->wait(std::chrono::milliseconds(interval_ms))) return true;
  return false;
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
    problems.raise(health::container_exits_not_watched, directory, files::errno_failure("inotify").value().message());
    return;
  }
  io_->post([watcher] {
    watcher->rescan();
    watcher->wait();
  });
}

} // namespace troupe::actors::runtime
