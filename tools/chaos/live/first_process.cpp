#include "tools/chaos/live/first_process.hpp"
#include "net/owned/process.hpp"
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sched.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace troupe::tools::chaos::live {

namespace process = net::process;

namespace {

/// Its control groups are the machine's; `/sys` shows its own network. A shell that waits buries the dead.
constexpr const char* set_up = R"(set -e
mount --make-rprivate /
mount -t proc -o nosuid,nodev,noexec proc /proc
mount -t tmpfs -o mode=755,nosuid,nodev tmpfs /run
mkdir /run/lock /run/groups
mount --rbind /sys/fs/cgroup /run/groups
mount -t sysfs -o nosuid,nodev,noexec sysfs /sys
mount --move /run/groups /sys/fs/cgroup
rmdir /run/groups
resolver=$(readlink -m /etc/resolv.conf)
case $resolver in /run/*) mkdir -p "${resolver%/*}" && touch "$resolver" ;; esac
for f in hosts machine-id resolv.conf; do
  [ ! -e "$1/etc/$f" ] || [ ! -e "/etc/$f" ] || mount --bind "$1/etc/$f" "/etc/$f"
done
cat /proc/sys/kernel/random/uuid >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
echo ready
exec >/dev/null 2>&1
while :; do sleep 3600 & wait; done)";

constexpr std::string_view ready_line = "ready\n";

/// What the set-up says until it is done or has ended.
std::string said_by(int from) {
  std::string out;
  std::array<char, 4'096> buffer;
  while (!out.ends_with(ready_line)) {
    auto got = ::read(from, buffer.data(), buffer.size());
    if (got == 0 || (got < 0 && errno != EINTR)) break;
    if (got > 0) out.append(buffer.data(), static_cast<std::size_t>(got));
  }
  return out;
}

} // namespace

error_or<first_process> first_process::boot(const std::string& network, const std::string& name,
                                            const std::string& folder) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return failure(fmt::format("cannot create a pipe: {}", std::strerror(errno)));
  process::fd reading(ends[0]), writing(ends[1]);
  process::fd there(::open(("/run/netns/" + network).c_str(), O_RDONLY | O_CLOEXEC));
  error_or<process::child> made = failure("");
  std::thread([&] {
    // The namespaces are this thread's, and end with it where no child has them.
    if (::setns(there.number(), CLONE_NEWNET) != 0 ||
        ::unshare(CLONE_NEWNS | CLONE_NEWPID | CLONE_NEWUTS | CLONE_NEWIPC) != 0 ||
        ::sethostname(name.data(), name.size()) != 0) {
      made = failure(std::strerror(errno));
      return;
    }
    process::launch what;
    what.argv = {"sh", "-c", std::string_view(set_up), "sh", folder};
    what.files = {{writing.number(), 1}, {writing.number(), 2}};
    what.new_session = true;
    made = process::start(what);
  }).join();
  if (!made) return failure(fmt::format("cannot boot {}", name), made.error());
  first_process out;
  out.process_ = std::move(*made);
  writing.reset();
  auto said = said_by(reading.number());
  if (!said.ends_with(ready_line)) return failure(fmt::format("cannot boot {}: {}", name, said));
  return out;
}

first_process::first_process(first_process&& other) noexcept : process_(std::exchange(other.process_, {})) {}

first_process& first_process::operator=(first_process&& other) noexcept {
  std::swap(process_, other.process_);
  return *this;
}

bool first_process::running() const {
  if (process_.pid <= 0) return false;
  pollfd p{process_.handle.number(), POLLIN, 0};
  return ::poll(&p, 1, 0) == 0;
}

void first_process::stop() {
  if (process_.pid <= 0) return;
  net::owned::signal_child(process_, SIGKILL);
  static_cast<void>(process::reap(process_));
  process_ = {};
}

bool first_process::inside(const std::function<void()>& what) const {
  bool entered = false;
  std::thread([&] {
    constexpr int all = CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWPID | CLONE_NEWNS;
    // Only who has a root directory of its own may go where another one is.
    entered = ::unshare(CLONE_FS) == 0 && ::setns(process_.handle.number(), all) == 0;
    if (entered) what();
  }).join();
  return entered;
}

error_or<process::child> first_process::start(const process::launch& what) const {
  error_or<process::child> out = failure("the host is not running");
  static_cast<void>(inside([&] { out = process::start(what); }));
  return out;
}

process::outcome first_process::run(const process::command& what) const {
  process::outcome out;
  out.err = "the host is not running";
  static_cast<void>(inside([&] { out = process::run(what); }));
  return out;
}

} // namespace troupe::tools::chaos::live
