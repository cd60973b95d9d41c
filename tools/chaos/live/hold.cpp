#include "tools/chaos/live/hold.hpp"
#include "net/owned/process.hpp"
#include <cerrno>
#include <chrono>
#include <csignal>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::tools::chaos::live {

int hold(std::int64_t pid, std::uint64_t ms) {
  // Whoever ended this one now would leave the other one asleep.
  for (int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE, SIGQUIT}) std::signal(number, SIG_IGN);
  const auto parent = net::owned::process::verified(pid, [&] { return ::getppid() == pid; });
  if (!parent) {
    fmt::print(stderr, "Error: only a child process can pause its parent\n");
    return 2;
  }
  if (!parent->signal(SIGSTOP)) return 1;
  parent->wait(std::chrono::milliseconds(ms));
  return parent->signal(SIGCONT) || errno == ESRCH ? 0 : 1;
}

} // namespace troupe::tools::chaos::live
