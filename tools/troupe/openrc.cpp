#include "tools/troupe/openrc.hpp"
#include "net/owned/process.hpp"
#include "net/process/process.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/background.hpp"
#include <algorithm>
#include <array>
#include <csignal>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::tools::openrc {

namespace {

constexpr const char* runlevel_file = "/run/openrc/softlevel";

} // namespace

bool is_running() { return ::access(runlevel_file, F_OK) == 0 && ::access("/run/systemd/system", F_OK) != 0; }

bool is_shutting_down() {
  if (!is_running()) return false;
  if (text::trim(read_bytes(runlevel_file).value_or("")) == "shutdown") return true;
  // Debian stops the services before OpenRC enters that runlevel, so only sysvinit knows the reason.
  const auto levels = net::process::run({.argv = {"runlevel"}}).out;
  return levels.ends_with(" 0\n") || levels.ends_with(" 6\n");
}

void prevent_useless_restart(int status) {
  // The statuses from 103 on are CLI11's errors for invalid settings.
  constexpr std::array final_statuses{status_removed, 103, 104, 105, 106, 107, 108, 109, 110, 114};
  if (std::ranges::count(final_statuses, status) == 0) return;
  const pid_t parent = ::getppid();
  const auto supervisor = net::owned::process::verified(parent, [&] {
    // The kernel truncates the name to 15 characters.
    return ::getppid() == parent &&
           read_bytes(fmt::format("/proc/{}/comm", parent)).value_or("") == "supervise-daemo\n";
  });
  if (supervisor) supervisor->signal(SIGTERM);
}

} // namespace troupe::tools::openrc
