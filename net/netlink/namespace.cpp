#include "net/netlink/namespace.hpp"
#include "net/netlink/link.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/process.hpp"
#include "net/process/fd.hpp"
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <future>
#include <linux/magic.h>
#include <mutex>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::net::netlink {

namespace {

tl::unexpected<error> errno_failure(std::string_view what) { return failure(error::from_errno(what, errno)); }

/// Errors refer to the file as `name`.
error_or<> write_file(const std::string& path, const std::string& text, const std::string& name) {
  const process::fd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file) return errno_failure("open " + name);
  if (::write(file.number(), text.data(), text.size()) < 0) return errno_failure("write " + name);
  return {};
}

error_or<> write_sysctl(const std::string& name, const std::string& value) {
  auto path = "/proc/sys/" + name;
  std::replace(path.begin() + 10, path.end(), '.', '/');
  if (path.find("/../") != std::string::npos) return failure("bad sysctl name " + name);
  return write_file(path, value, "sysctl " + name);
}

error_or<> pin(const std::string& source, const std::string& path) {
  if (path.empty()) return {};
  int n = ::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
  if (n < 0) return errno_failure("create " + path);
  ::close(n);
  if (::mount(source.c_str(), path.c_str(), nullptr, MS_BIND, nullptr) != 0) return errno_failure("pin " + path);
  return {};
}

constexpr std::int64_t users_of_namespace = 65536;

/// A process that is the first in new namespaces and does nothing: only such a one can begin a user namespace, for this
/// program has threads.
class holder {
public:
  explicit holder(int flags) {
    const auto parent = ::getpid();
    pid_ = static_cast<pid_t>(::syscall(SYS_clone, flags | CLONE_FILES | SIGCHLD, nullptr, nullptr, nullptr, 0));
    if (pid_ != 0) return;
    // The child avoids the C library, whose locks may be held. It shares the node's descriptors, so if it outlived the
    // node it would keep the ports and the lock of the data directory.
    ::syscall(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
    if (::syscall(SYS_getppid) != parent) ::syscall(SYS_exit, 0);
    for (;;) ::syscall(SYS_ppoll, nullptr, 0, nullptr, nullptr, 0);
  }
  ~holder() {
    if (pid_ <= 0) return;
    owned::signal_child({.pid = pid_}, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  holder(const holder&) = delete;
  holder& operator=(const holder&) = delete;
  [[nodiscard]] bool lives() const noexcept { return pid_ > 0; }
  [[nodiscard]] std::string file(std::string_view name) const { return fmt::format("/proc/{}/{}", pid_, name); }

private:
  pid_t pid_;
};

/// Makes them with a user namespace above, and brings the thread into all but that one.
error_or<> enter_owned(const namespace_request& r, int flags) {
  const holder first(flags | CLONE_NEWUSER);
  if (!first.lives()) return errno_failure("create a user namespace");
  for (const auto& map : {first.file("uid_map"), first.file("gid_map")})
    if (auto done = write_file(map, fmt::format("0 {} {}", r.first_user, users_of_namespace), map); !done) return done;
  if (auto done = pin(first.file("ns/user"), r.user); !done) return done;
  for (auto [name, flag] : {std::pair{"ns/net", CLONE_NEWNET}, {"ns/ipc", CLONE_NEWIPC}, {"ns/uts", CLONE_NEWUTS}}) {
    if ((flags & flag) == 0) continue;
    const process::fd space(::open(first.file(name).c_str(), O_RDONLY | O_CLOEXEC));
    if (!space) return errno_failure("open a namespace");
    if (::setns(space.number(), flag) != 0) return errno_failure("enter a namespace");
  }
  return {};
}

error_or<> make_in_this_thread(const namespace_request& r) {
  int flags =
      (r.net.empty() ? 0 : CLONE_NEWNET) | (r.ipc.empty() ? 0 : CLONE_NEWIPC) | (r.uts.empty() ? 0 : CLONE_NEWUTS);
  if (!r.user.empty()) {
    if (auto done = enter_owned(r, flags); !done) return done;
  } else if (flags != 0 && ::unshare(flags) != 0) {
    return errno_failure("unshare");
  }
  if (!r.uts.empty() && ::sethostname(r.hostname.data(), r.hostname.size()) != 0) return errno_failure("set host name");
  if (!r.net.empty())
    if (auto up = set_up("lo"); !up) return up;
  for (auto& [name, value] : r.sysctls)
    if (auto done = write_sysctl(name, value); !done) return done;
  for (auto& [name, path] : {std::pair{"net", &r.net}, std::pair{"ipc", &r.ipc}, std::pair{"uts", &r.uts}})
    if (auto done = pin(fmt::format("/proc/thread-self/ns/{}", name), *path); !done) return done;
  return {};
}

/// Changing namespaces affects the calling thread permanently, so `work` gets a thread that then exits.
error_or<> on_own_thread(const std::function<error_or<>()>& work) { return std::async(std::launch::async, work).get(); }

} // namespace

error_or<> make_namespaces(const namespace_request& request) {
  auto out = on_own_thread([&] { return make_in_this_thread(request); });
  if (!out)
    for (auto* path : {&request.net, &request.ipc, &request.uts, &request.user})
      if (!path->empty()) (void)unpin(*path);
  return out;
}

error_or<> pin_shared(const std::string& source, const std::string& path) {
  static std::mutex mutex;
  const std::scoped_lock lock(mutex);
  const auto parent = path.substr(0, path.rfind('/'));
  if (auto made = owned::make_directories(parent, 0755); !made) return made;
  const auto share = [&] { return ::mount(nullptr, parent.c_str(), nullptr, MS_SHARED | MS_REC, nullptr) == 0; };
  // Otherwise `ip netns add` would bind the directory later, and hide pins that could then never be removed.
  if (!share() && (::mount(parent.c_str(), parent.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0 || !share()))
    return errno_failure("share " + parent);
  return pin(source, path);
}

error_or<> unpin(const std::string& path) {
  if (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) return {};
  const auto slash = path.rfind('/');
  if (auto done = owned::directory(path.substr(0, slash)).unmount(path.substr(slash + 1)); !done) return done;
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return errno_failure("remove " + path);
  return {};
}

bool is_pinned(const std::string& path) {
  struct statfs s {};
  return ::statfs(path.c_str(), &s) == 0 && static_cast<unsigned long>(s.f_type) == NSFS_MAGIC;
}

error_or<> in_network(const std::string& path, const std::function<void()>& work) {
  return on_own_thread([&]() -> error_or<> {
    {
      const process::fd space(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
      if (!space) return errno_failure("open " + path);
      if (::setns(space.number(), CLONE_NEWNET) != 0) return errno_failure("enter " + path);
    }
    work();
    return {};
  });
}

} // namespace troupe::net::netlink
