#include "tests/integration/crash/test_host.hpp"
#include "net/process/process.hpp"
#include <csignal>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <set>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>

namespace troupe::crash {

namespace {

/// Runs `work` in a child process, which exits with 0 unless the work throws or adds a gtest failure.
pid_t fork_to(const std::function<void()>& work) {
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child != 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  try {
    work();
  } catch (const std::exception& e) {
    ADD_FAILURE() << e.what();
  }
  std::fflush(nullptr);
  ::_exit(testing::Test::HasFailure() ? 1 : 0);
}

/// Also reaps the orphans that exit meanwhile.
void expect_success_of(pid_t child) {
  ASSERT_GT(child, 0);
  int status = -1;
  for (pid_t ended = 0; ended != child && ended >= 0;)
    ended = ::wait(&status);
  EXPECT_EQ(status, 0);
}

bool is_step(pid_t thread) {
  static const std::set<std::uint64_t> changes{
#ifdef SYS_mkdir
      SYS_mkdir,    SYS_rmdir,    SYS_rename,    SYS_unlink,     SYS_symlink,          SYS_chmod,      SYS_poll,
      SYS_renameat,
#endif
      SYS_mkdirat,  SYS_unlinkat, SYS_renameat2, SYS_symlinkat,  SYS_fchmod,           SYS_fchmodat,   SYS_fchownat,
      SYS_write,    SYS_fsync,    SYS_syncfs,    SYS_mount,      SYS_umount2,          SYS_move_mount, SYS_unshare,
      SYS_kill,     SYS_wait4,    SYS_ppoll,     SYS_pidfd_open, SYS_pidfd_send_signal};
  __ptrace_syscall_info call{};
  if (::ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof call, &call) <= 0 || call.op != PTRACE_SYSCALL_INFO_ENTRY)
    return false;
  return changes.contains(call.entry.nr) || (call.entry.nr == SYS_openat && (call.entry.args[2] & O_CREAT) != 0);
}

} // namespace

std::string run_script(const std::string& script) {
  auto done = net::process::run({.argv = {"sh", "-ec", script}, .limit = std::chrono::seconds(60)});
  if (!done.ok()) throw std::runtime_error(script + "\n" + done.err);
  return done.out;
}

void on_test_host(const std::function<void()>& body) {
  expect_success_of(fork_to([&] {
    ASSERT_EQ(::unshare(CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET), 0);
    expect_success_of(fork_to([&] {
      ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
      ASSERT_EQ(::mount("proc", "/proc", "proc", 0, nullptr), 0);
      ASSERT_EQ(::mount("tmpfs", "/run", "tmpfs", 0, "mode=755"), 0);
      ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_SHARED, nullptr), 0);
      expect_success_of(fork_to(body));
    }));
  }));
}

std::optional<std::size_t> kill_at_step(std::size_t fatal_step, const std::function<void()>& work) {
  const pid_t child = fork_to([&] {
    ASSERT_EQ(::ptrace(PTRACE_TRACEME, 0, nullptr, nullptr), 0);
    ::raise(SIGSTOP);
    work();
  });
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) != child || !WIFSTOPPED(status))
    throw std::runtime_error("cannot trace a child process");
  ::ptrace(PTRACE_SETOPTIONS, child, nullptr, long{PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE | PTRACE_O_EXITKILL});
  ::ptrace(PTRACE_SYSCALL, child, nullptr, 0L);
  std::size_t steps = 0;
  for (pid_t thread = 0; (thread = ::waitpid(-1, &status, __WALL)) > 0;) {
    if (!WIFSTOPPED(status)) {
      if (thread == child) break;
      continue;
    }
    const int number = WSTOPSIG(status);
    const bool in_system_call = number == (SIGTRAP | 0x80);
    if (in_system_call && is_step(thread) && ++steps == fatal_step) ::kill(child, SIGKILL);
    const bool from_tracing = in_system_call || number == SIGTRAP || number == SIGSTOP;
    ::ptrace(PTRACE_SYSCALL, thread, nullptr, long{from_tracing ? 0 : number});
  }
  if (steps >= fatal_step) return std::nullopt;
  if (status != 0) throw std::runtime_error("the work failed although it was not killed");
  return steps;
}

} // namespace troupe::crash
