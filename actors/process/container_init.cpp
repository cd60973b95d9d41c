#include "actors/process/container_init.hpp"
#include "net/certificates/random.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/process.hpp"
#include "policies/framework/command_error.hpp"
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>

namespace troupe::actors::cluster {

namespace {

/// Has the PID of the node. Unlike a flag in memory it survives a restart in place, and it is false in child processes.
constexpr const char* node_pid_variable = "TROUPE_INIT_CHILD";

/// An unprivileged container cannot mount. It can run simulated pods, and the runtime rejects real ones by itself.
void warn_unless(bool succeeded, std::string_view action) {
  if (!succeeded && errno != EPERM && errno != EACCES)
    fmt::print(stderr, "troupe: warning: cannot {}: {}\n", action, std::strerror(errno));
}

/// A restart of the container kills all pods, as a reboot does, but can keep /run. The node learns of it by the boot
/// ID.
void replace_boot_id() {
  const std::string directory = "/run/troupe", file = directory + "/boot-id";
  const auto id = net::certificates::random_uuid(net::certificates::system_random());
  warn_unless(net::owned::make_directories(directory, 0755) &&
                  (std::ofstream(file) << id << '\n'
                                       << std::flush) &&
                  ::mount(file.c_str(), "/proc/sys/kernel/random/boot_id", nullptr, MS_BIND, nullptr) == 0,
              "give the container its own boot ID");
}

void prepare_mounts() {
  // If /proc belongs to the outer PID namespace, the mounts may be those of the host.
  if (std::error_code error; std::filesystem::read_symlink("/proc/self", error) != "1") return;
  replace_boot_id();
  // systemd does the same. CSI drivers and mountPropagation need it.
  warn_unless(::mount(nullptr, "/", nullptr, MS_REC | MS_SHARED, nullptr) == 0, "make the mounts shared");
}

[[noreturn]] void supervise(const net::process::child& node, const sigset_t& signals) {
  for (;;) {
    const int number = ::sigwaitinfo(&signals, nullptr);
    if (number > 0 && number != SIGCHLD) net::owned::signal_child(node, number);
    int status = 0;
    for (pid_t exited = 0; (exited = ::waitpid(-1, &status, WNOHANG)) > 0;)
      if (exited == node.pid) std::_Exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
  }
}

} // namespace

bool is_first_process() { return ::getpid() == 1; }

void continue_under_init(const std::function<void()>& in_parent) {
  sigset_t signals{}, before{};
  sigemptyset(&signals);
  for (const int number : {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM})
    sigaddset(&signals, number);
  ::sigprocmask(SIG_BLOCK, &signals, &before);
  prepare_mounts();
  const pid_t node = ::fork();
  if (node < 0) throw command_error(fmt::format("cannot start the node: fork: {}", std::strerror(errno)));
  if (node == 0) {
    ::sigprocmask(SIG_SETMASK, &before, nullptr);
    ::setenv(node_pid_variable, std::to_string(::getpid()).c_str(), 1);
    return;
  }
  ::prctl(PR_SET_NAME, "troupe-init");
  in_parent();
  supervise({.pid = node}, signals);
}

bool runs_under_own_init() {
  const char* pid = std::getenv(node_pid_variable);
  return pid != nullptr && pid == std::to_string(::getpid());
}

} // namespace troupe::actors::cluster
