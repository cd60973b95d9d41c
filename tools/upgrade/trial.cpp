#include "tools/upgrade/trial.hpp"
#include "net/owned/process.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/background.hpp"
#include "tools/troupe/restart.hpp"
#include <array>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <spdlog/spdlog.h>

namespace troupe::tools::upgrade {

namespace {

bool becomes_readable(const net::process::fd& file, std::chrono::milliseconds timeout) {
  pollfd wanted{file.number(), POLLIN, 0};
  return ::poll(&wanted, 1, static_cast<int>(timeout.count())) > 0;
}

/// The node blocked these signals before it restarted, so they stay pending.
bool stop_signal_pending() {
  sigset_t pending;
  return ::sigpending(&pending) == 0 && (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1);
}

net::process::child start_candidate(const std::string& binary, const net::process::fd& report) {
  net::process::launch node{.argv = own_restart_arguments(), .files = {{1, 1}, {2, 2}, {report.number(), 3}}};
  node.argv.front() = binary;
  node.argv.insert(node.argv.end(), {"--ready-fd", "3"});
  node.env.push_back(fmt::format("{}=1", on_trial_variable));
  for (char** variable = environ; *variable != nullptr; ++variable)
    if (!std::string_view(*variable).starts_with("NOTIFY_SOCKET=")) node.env.emplace_back(*variable);
  return unwrap(net::process::start(node));
}

/// Returns the first line after the progress notes, as `starter` writes them. It is empty if the node exited silently.
std::string await_report(const net::process::fd& pipe, std::chrono::seconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::string received;
  for (std::array<char, 1024> buffer{}; !stop_signal_pending();) {
    if (std::chrono::steady_clock::now() > deadline) return fmt::format("it was not ready after {} s", timeout.count());
    if (!becomes_readable(pipe, std::chrono::milliseconds(200))) continue;
    const auto count = ::read(pipe.number(), buffer.data(), buffer.size());
    if (count <= 0) break;
    received.append(buffer.data(), static_cast<std::size_t>(count));
  }
  for (const auto line : text::split(received, '\n'))
    if (!line.starts_with("note ") && line != "later") return std::string(line);
  return {};
}

int stop_candidate(const net::process::child& node) {
  net::owned::signal_child(node, SIGTERM);
  if (!becomes_readable(node.handle, std::chrono::seconds(60))) net::owned::signal_child(node, SIGKILL);
  return net::process::reap(node);
}

} // namespace

bool run_trial(const std::string& binary, std::chrono::seconds timeout) {
  spdlog::info("upgrade: trying binary={}", binary);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw command_error("cannot create a pipe");
  const net::process::fd reader(ends[0]);
  const auto node = start_candidate(binary, net::process::fd(ends[1]));
  const auto report = await_report(reader, timeout);
  const int status = stop_candidate(node);
  if (stop_signal_pending() || report == stopped_early) return false;
  if (report == "ok" && status == 0) return true;
  throw command_error(report.empty() || report == "ok" ? fmt::format("it exited with status {}", status) : report);
}

} // namespace troupe::tools::upgrade
