#include "net/owned/process.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <limits>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>

namespace troupe::net::owned {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

std::optional<process> process::verified(std::int64_t pid, const std::function<bool()>& is_ours) {
  if (pid <= 0 || pid > std::numeric_limits<int>::max()) return std::nullopt;
  net::process::fd handle(static_cast<int>(::syscall(SYS_pidfd_open, static_cast<int>(pid), 0)));
  if (!handle || !is_ours()) return std::nullopt;
  return process(static_cast<int>(pid), std::move(handle));
}

void process::for_each(const std::function<std::vector<int>()>& list, const std::function<void(const process&)>& use) {
  constexpr std::size_t batch = 128;
  const auto before = list();
  for (std::size_t begin = 0; begin < before.size(); begin += batch) {
    std::vector<process> opened;
    for (auto i = begin; i < std::min(before.size(), begin + batch); ++i)
      if (auto one = verified(before[i], [] { return true; })) opened.push_back(std::move(*one));
    auto after = list();
    std::sort(after.begin(), after.end());
    for (auto& one : opened)
      if (std::binary_search(after.begin(), after.end(), one.pid())) use(one);
  }
}

bool process::signal(int number) const {
  return ::syscall(SYS_pidfd_send_signal, handle_.number(), number, nullptr, 0) == 0;
}

bool process::wait(milliseconds timeout) const {
  const auto deadline = steady_clock::now() + timeout;
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - steady_clock::now()).count();
    pollfd exited{handle_.number(), POLLIN, 0};
    const int ready = ::poll(&exited, 1, static_cast<int>(std::clamp<std::int64_t>(left, 0, 60'000)));
    if (ready > 0) return true;
    if (left <= 0 || (ready < 0 && errno != EINTR)) return false;
  }
}

bool signal_child(const net::process::child& child, int number) {
  // The kernel does not reuse the PID of a child before it is reaped, so no descriptor is needed.
  siginfo_t info{};
  return child.pid > 0 && ::waitid(P_PID, static_cast<id_t>(child.pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
         ::kill(child.pid, number) == 0;
}

bool kill_all(const std::function<std::vector<int>()>& list, milliseconds timeout) {
  const auto deadline = steady_clock::now() + timeout;
  for (;;) {
    bool any = false;
    process::for_each(list, [&](const process& one) { any = one.signal(SIGKILL) || any; });
    if (!any) return true;
    if (steady_clock::now() >= deadline) return false;
    // A process that is exiting stays in some lists for a moment, and its pidfd gives no event for that.
    ::poll(nullptr, 0, 2);
  }
}

std::vector<int> find_processes(const std::function<bool(const std::string&)>& matches) {
  std::vector<int> out;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end; at.increment(error)) {
    const int pid = text::parse_integer<int>(at->path().filename().native()).value_or(0);
    std::string arguments;
    if (pid > 0 && std::getline(std::ifstream(at->path() / "cmdline"), arguments, '\n') && matches(arguments))
      out.push_back(pid);
  }
  return out;
}

} // namespace troupe::net::owned
