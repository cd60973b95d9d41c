#include "net/process/background.hpp"
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <mutex>
#include <sys/wait.h>

namespace troupe::net::process {

namespace {

constexpr std::size_t text_max = std::size_t{64} * 1024;

std::mutex left_lock;
std::vector<int> left_behind; ///< process ids, guarded by `left_lock`

void reap_left() {
  const std::lock_guard guard(left_lock);
  std::erase_if(left_behind, [](int pid) { return ::waitpid(pid, nullptr, WNOHANG) != 0; });
}

} // namespace

error_or<background> background::start(command_line argv, std::vector<std::string> env) {
  reap_left();
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failure(std::string(std::strerror(errno)));
  fd out(ends[0]);
  const fd in(ends[1]);
  ::fcntl(out.number(), F_SETFL, O_NONBLOCK);
  launch what{.argv = std::move(argv), .env = std::move(env), .files = {{ends[1], 1}, {ends[1], 2}}};
  what.new_session = true; // So that all of it can be killed.
  auto started = process::start(what);
  if (!started) return tl::unexpected(std::move(started.error()));
  return background(started->pid, std::move(out));
}

background::background(background&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)), output_(std::move(other.output_)), text_(std::move(other.text_)) {}

background::~background() {
  if (pid_ < 0) return;
  const std::lock_guard guard(left_lock);
  left_behind.push_back(pid_);
}

void background::drain() {
  std::array<char, 4096> buffer{};
  while (output_) {
    auto n = ::read(output_.number(), buffer.data(), buffer.size());
    if (n > 0)
      text_.append(buffer.data(), std::min(static_cast<std::size_t>(n), text_max - text_.size()));
    else if (n == 0 || errno != EINTR)
      return;
  }
}

std::optional<outcome> background::look() {
  drain();
  int status = 0;
  auto got = ::waitpid(pid_, &status, WNOHANG);
  if (got == 0 || (got < 0 && errno == EINTR)) return std::nullopt;
  drain(); // What it wrote last. Others may hold the pipe for ever.
  outcome out;
  if (got > 0) out.code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  out.out = std::move(text_);
  pid_ = -1;
  return out;
}

void background::kill() {
  if (pid_ > 0) ::kill(-pid_, SIGKILL);
}

} // namespace troupe::net::process
