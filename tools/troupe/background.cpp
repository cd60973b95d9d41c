#include "tools/troupe/background.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/process/restart.hpp"
#include "actors/process/systemd.hpp"
#include "net/process/fd.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/encoding.hpp"
#include "tools/troupe/confidential.hpp"
#include "tools/troupe/run.hpp"
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::tools {

using actors::cluster::arguments_to_stay, actors::cluster::noted_removal;

namespace {

constexpr auto notify_variable = "NOTIFY_SOCKET";
constexpr std::string_view note_mark = "note ", ready_mark = "ok\n", later_mark = "later\n";
/// Others that are started together are there by the first; by the second a person or a script wants to get on.
constexpr auto told_after = std::chrono::seconds(3), let_go_after = std::chrono::seconds(17);

void put(int fd, std::string_view text) {
  std::string line = std::string(text) + "\n";
  [[maybe_unused]] auto written = write(fd, line.data(), line.size());
}

void leave_terminal(const std::string& log) {
  setsid();
  int in = open("/dev/null", O_RDONLY), out = open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
  if (in >= 0) dup2(in, 0);
  if (out >= 0) {
    dup2(out, 1);
    dup2(out, 2);
  }
}

[[noreturn]] void execute_again(const std::vector<std::string>& arguments, int ready_fd) {
  auto words = arguments_to_stay(arguments);
  words.emplace_back("--ready-fd");
  words.push_back(std::to_string(ready_fd));
  std::vector<char*> argv;
  for (auto& w : words)
    argv.push_back(w.data());
  argv.push_back(nullptr);
  execv("/proc/self/exe", argv.data());
  _exit(127);
}

/// Prints notes as they come; the last word.
std::string hear(int fd) {
  std::string last;
  auto* from = fdopen(fd, "r");
  if (!from) return last;
  char* line = nullptr;
  std::size_t room = 0;
  for (ssize_t n; (n = getline(&line, &room, from)) > 0;) {
    std::string_view text(line, static_cast<std::size_t>(n));
    if (last.empty() && text.starts_with(note_mark))
      fmt::print(stderr, "troupe: {}", text.substr(note_mark.size()));
    else
      last += text;
  }
  std::free(line);
  std::fclose(from);
  return last;
}

} // namespace

int detach(const std::string& data_dir, const std::vector<std::string>& arguments) {
  return fork_detached(data_dir, [&](int ready_fd) -> int { execute_again(arguments, ready_fd); });
}

int fork_detached(const std::string& data_dir, const std::function<int(int ready_fd)>& run_child) {
  std::fflush(nullptr);
  int fds[2];
  if (pipe(fds) != 0) return complain(fmt::format("pipe: {}", std::strerror(errno)));
  auto log = data_dir + "/troupe.log";
  auto child = fork();
  if (child < 0) return complain(fmt::format("fork: {}", std::strerror(errno)));
  if (child == 0) {
    close(fds[0]);
    leave_terminal(log);
    return run_child(fds[1]);
  }
  close(fds[1]);
  auto word = hear(fds[0]);
  if (word.starts_with(ready_mark)) {
    fmt::print("{}", word.substr(ready_mark.size()));
    return 0;
  }
  if (word.starts_with(later_mark)) {
    fmt::print(stderr, "troupe: {}", word.substr(later_mark.size()));
    return status_waiting;
  }
  if (word.empty()) word = "the node exited during startup; see " + log + "\n";
  fmt::print(stderr, "troupe: {}", word);
  return noted_removal(data_dir) ? status_removed : 1;
}

void continue_in_background(const std::string& data_dir, const std::string& message,
                            const std::function<void()>& in_child) {
  const pid_t foreground = getpid();
  const int status = fork_detached(data_dir, [&](int ready_fd) {
    starter to(ready_fd);
    try {
      in_child();
    } catch (const command_error& error) {
      to.failed(error.what());
      throw;
    }
    to.later(message);
    return 0;
  });
  // The child now owns everything that destructors would clean up.
  if (getpid() == foreground) std::_Exit(status);
}

std::string background_hint(const std::string& data_dir) {
  return fmt::format("It keeps trying in the background. Its log is {}/troupe.log\n"
                     "Stop it with: troupe down --data-dir {}",
                     data_dir, text::shell_word(data_dir));
}

void starter::note(std::string_view text) const {
  if (fd_ >= 0) put(fd_, std::string(note_mark) + std::string(text));
}

void starter::last(std::string_view text) {
  if (fd_ < 0) return;
  put(fd_, text);
  close(fd_);
  fd_ = -1; // The number will be that of another file.
}

bool patience::is_over(std::chrono::steady_clock::duration waited) noexcept { return waited >= let_go_after; }

void patience::look(std::chrono::steady_clock::duration waited, const std::string& missing, starter& to,
                    const std::string& data_dir) {
  if (waited < told_after || missing.empty()) return;
  if (missing != said_) {
    spdlog::warn("troupe: not_ready waits_for=\"{}\"", missing);
    to.note("waiting for " + missing);
    said_ = missing;
  }
  if (!is_over(waited) || !to.listens()) return;
  to.later(
      fmt::format("the node is running but not ready: it is waiting for {}\n{}", missing, background_hint(data_dir)));
}

service_manager service_manager::borrowed() {
  const auto* name = std::getenv(notify_variable);
  return service_manager(name != nullptr ? name : "");
}

service_manager service_manager::of_this_process() {
  auto out = borrowed();
  unsetenv(notify_variable);
  return out;
}

void service_manager::ready(std::string_view status) {
  if (status == said_) return;
  said_ = status;
  actors::cluster::notify_systemd(socket_, fmt::format("READY=1\nSTATUS={}\n", status));
}

} // namespace troupe::tools
