#include "net/process/companion.hpp"
#include "net/owned/process.hpp"
#include "net/process/poll.hpp"
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::net::process {

error_or<std::unique_ptr<companion>> companion::start(command_line argv, std::vector<std::string> env) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return failure(error::from_errno("cannot create a socket", errno));
  fd ours(ends[0]);
  const fd theirs(ends[1]);
  auto started = process::start(
      {.argv = std::move(argv),
       .env = std::move(env),
       .files = {{theirs.number(), STDIN_FILENO}, {theirs.number(), STDOUT_FILENO}, {STDERR_FILENO, STDERR_FILENO}},
       .new_session = true});
  if (!started) return tl::unexpected(started.error());
  return std::make_unique<companion>(std::move(*started), std::move(ours));
}

companion::~companion() {
  socket_.reset();
  static_cast<void>(reap(child_));
}

std::string companion::read_line() const {
  std::string line;
  for (;;) {
    char byte = 0;
    const auto size = ::read(socket_.number(), &byte, 1);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0 || byte == '\n') return line;
    line += byte;
  }
}

std::string companion::read_line_or_kill(std::chrono::milliseconds timeout) const {
  owned::signal_child(child_, SIGCONT);
  pollfd output{socket_.number(), POLLIN, 0};
  if (poll_for(output, timeout) > 0) return read_line();
  owned::signal_child(child_, SIGKILL);
  return {};
}

void companion::write_line(const std::string& line) const {
  const auto bytes = line + '\n';
  ::send(socket_.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
}

void companion::close_input() const { ::shutdown(socket_.number(), SHUT_WR); }

} // namespace troupe::net::process
