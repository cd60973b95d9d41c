#include "actors/process/data_dir_lock.hpp"
#include "actors/process/spare_space.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <poll.h>
#include <sstream>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <tuple>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

std::optional<pid_t> pid_in_lock(int lock) {
  char content[32] = {};
  if (pread(lock, content, sizeof content - 1, 0) <= 0) return std::nullopt;
  const auto pid = text::parse_integer<pid_t>(std::string_view(content, std::strcspn(content, "\n")));
  return pid > 0 ? pid : std::nullopt;
}

error_or<> write_own_pid(int lock, const std::string& data_dir) {
  const auto file = data_dir + "/lock", line = std::to_string(getpid()) + "\n";
  // Overwriting keeps the file's block, which a full disk would not give back. Btrfs needs a new block even for that.
  const auto overwrite = [&] {
    return pwrite(lock, line.data(), line.size(), 0) >= 0 && ftruncate(lock, static_cast<off_t>(line.size())) == 0;
  };
  if (overwrite()) return {};
  if (errno == ENOSPC) free_space_for_small_file(data_dir);
  if (!overwrite()) return failure(fmt::format("cannot write {}: {}", file, std::strerror(errno)));
  return {};
}

/// Waits for `running_in` of other processes, which holds a shared lock for a moment. It does not wait for a node.
bool lock_exclusively(int lock, const std::string& file) {
  bool is_locked = false;
  await_lock_file(file, std::chrono::seconds(10), [&] {
    is_locked = flock(lock, LOCK_EX | LOCK_NB) == 0;
    if (is_locked || flock(lock, LOCK_SH | LOCK_NB) != 0) return true;
    flock(lock, LOCK_UN);
    return false;
  });
  return is_locked;
}

/// For other users, who cannot open the file. Lines look like "1: FLOCK ADVISORY WRITE 812 fe:01:5301 0 EOF".
std::optional<pid_t> holder_in_lock_table(const struct stat& file) {
  // On Btrfs and overlays, stat reports a device with the major number 0 that differs from the one in the table.
  const auto device =
      major(file.st_dev) == 0 ? "" : fmt::format("{:02x}:{:02x}", major(file.st_dev), minor(file.st_dev));
  const auto suffix = fmt::format("{}:{}", device, file.st_ino);
  std::ifstream table("/proc/locks");
  for (std::string line; std::getline(table, line);) {
    std::string number, kind, advisory, mode, pid, identity;
    std::istringstream(line) >> number >> kind >> advisory >> mode >> pid >> identity;
    if (kind == "FLOCK" && mode == "WRITE" && identity.ends_with(suffix)) return text::parse_integer<pid_t>(pid);
  }
  return std::nullopt;
}

} // namespace

error_or<data_dir_lock> data_dir_lock::take(const std::string& data_dir) {
  std::error_code error;
  std::filesystem::create_directories(data_dir, error);
  auto file = data_dir + "/lock";
  net::process::fd lock(open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  const int fd = lock.number();
  if (fd < 0) return failure(fmt::format("cannot open {}: {}", file, std::strerror(errno)));
  fchmod(fd, 0600); // Any user who can read the file can lock it. Earlier releases made it readable.
  if (!lock_exclusively(fd, file)) {
    auto pid = pid_in_lock(fd);
    return failure(
        fmt::format("a cluster is running in {0} (process {1}); to restart the node and keep its pods running, run "
                    "'troupe restart --data-dir {2}'; to change its flags, send SIGTERM and wait for the process to "
                    "exit; to also stop the pods, run 'troupe down --data-dir {2}'",
                    data_dir, pid ? std::to_string(*pid) : "unknown", text::shell_word(data_dir)));
  }
  return write_own_pid(fd, data_dir).map([&] { return data_dir_lock(std::move(lock)); });
}

error_or<bool> data_dir_lock::repair(const std::string& data_dir) {
  const auto file = data_dir + "/lock";
  struct stat named{}, held{};
  if (::stat(file.c_str(), &named) == 0 && ::fstat(file_.number(), &held) == 0 && named.st_ino == held.st_ino &&
      named.st_dev == held.st_dev) {
    if (pid_in_lock(file_.number()) == getpid()) return false;
    return write_own_pid(file_.number(), data_dir).map([] { return true; });
  }
  auto taken = take(data_dir);
  if (!taken) return tl::make_unexpected(taken.error());
  *this = std::move(*taken);
  return true;
}

std::optional<pid_t> running_in(const std::string& data_dir) {
  const auto file = data_dir + "/lock";
  const auto unknown = [&](int code) {
    return command_error(fmt::format("cannot tell whether a node is running: {}: {}{}", file, std::strerror(code),
                                     code == EACCES ? "; run this command with sudo" : ""));
  };
  const net::process::fd lock(open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!lock && (errno == ENOENT || errno == ENOTDIR)) return std::nullopt;
  if (struct stat status{}; !lock && errno == EACCES && ::stat(file.c_str(), &status) == 0)
    return holder_in_lock_table(status);
  if (!lock) throw unknown(errno);
  // A starting node writes its process ID just after it takes the lock.
  std::optional<pid_t> pid;
  const auto is_known = [&] {
    if (flock(lock.number(), LOCK_SH | LOCK_NB) == 0) return true;
    if (errno != EWOULDBLOCK) throw unknown(errno);
    pid = pid_in_lock(lock.number());
    return pid.has_value();
  };
  if (await_lock_file(file, std::chrono::milliseconds(500), is_known)) return pid;
  throw command_error(
      fmt::format("a node is running, but {} does not contain its process ID; find the process with 'lslocks'", file));
}

bool await_lock_file(const std::string& file, std::chrono::milliseconds timeout, const std::function<bool()>& is_done) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  if (is_done()) return true;
  // The release of a lock causes no event, and inotify may be unavailable.
  constexpr std::chrono::milliseconds recheck_interval{20};
  const net::process::fd changes(::inotify_init1(IN_CLOEXEC));
  ::inotify_add_watch(changes.number(), file.c_str(), IN_MODIFY | IN_ATTRIB | IN_CLOSE);
  while (!is_done()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return false;
    pollfd event{changes.number(), POLLIN, 0};
    if (::poll(&event, 1, static_cast<int>(std::min(left, recheck_interval).count())) <= 0) continue;
    char events[4096];
    std::ignore = ::read(event.fd, events, sizeof events);
  }
  return true;
}

} // namespace troupe::actors::cluster
