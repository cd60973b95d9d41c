#include "net/owned/walk.hpp"
#include <cerrno>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/openat2.h>
#include <sys/syscall.h>

namespace troupe::net::owned {

using net::process::fd;

fd open_below(int base, const std::string& path, int flags, bool cross_mounts) {
  open_how how{};
  how.flags = static_cast<std::uint64_t>(flags | O_NOFOLLOW | O_CLOEXEC);
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | (cross_mounts ? 0 : RESOLVE_NO_XDEV);
  return fd(static_cast<int>(::syscall(SYS_openat2, base, path.c_str(), &how, sizeof how)));
}

std::string path_of_descriptor(int descriptor) { return fmt::format("/proc/self/fd/{}", descriptor); }

tl::unexpected<error> system_failure(std::string_view operation, std::string_view path) {
  const int reason = errno;
  const auto cause = error::from_errno(fmt::format("{} {}", operation, path), reason);
  errno = reason;
  return failure(cause);
}

std::string walker::describe(std::string_view name) const {
  constexpr std::size_t levels_shown = 8;
  auto out = path_;
  for (std::size_t i = 1; i < levels_.size() && i <= levels_shown; ++i)
    out += "/" + levels_[i].name;
  return fmt::format("{}/{}{}", out, levels_.size() > levels_shown + 1 ? ".../" : "", name);
}

void walker::note_failure(std::string_view operation, std::string_view name) {
  const int reason = errno;
  if (reason == ENOENT || !result_) return;
  auto path = describe(name);
  errno = reason;
  result_ = system_failure(operation, path);
}

bool walker::descend(int directory_handle, const std::string& name) {
  fd opened(::openat(directory_handle, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct stat status{};
  if (!opened || ::fstat(opened.number(), &status) != 0) return false;
  level next{name, status.st_dev, status.st_ino, {}};
  alignas(dirent64) char buffer[16 * 1024];
  while (auto size = ::getdents64(opened.number(), buffer, sizeof buffer)) {
    if (size < 0) return false;
    for (ssize_t at = 0; at < size;) {
      unsigned short length = 0;
      std::memcpy(&length, buffer + at + offsetof(dirent64, d_reclen), sizeof length);
      const std::string_view found = buffer + at + offsetof(dirent64, d_name);
      if (found != "." && found != "..") next.pending.emplace_back(found);
      at += length;
    }
  }
  levels_.push_back(std::move(next));
  current_ = std::move(opened);
  return true;
}

bool walker::step(const std::string& name, const visitor& visit) {
  auto handle = open_below(current_.number(), name, O_PATH, false);
  if (!handle) {
    if (errno != EXDEV)
      note_failure("open", name);
    else if (skipped_mount_.empty())
      skipped_mount_ = describe(name);
    return true;
  }
  const file found(std::move(handle), name);
  if (!S_ISDIR(found.status().st_mode)) return visit({found, name, current_.number()});
  if (!descend(found.handle_.number(), name)) note_failure("read", name);
  return true;
}

bool walker::ascend(const visitor& visit) {
  const auto name = std::move(levels_.back().name);
  levels_.pop_back();
  if (levels_.empty()) return false;
  fd parent(::openat(current_.number(), "..", O_PATH | O_DIRECTORY | O_CLOEXEC));
  struct stat status{};
  if (!parent || ::fstat(parent.number(), &status) != 0) {
    result_ = system_failure("return to the parent of", describe(name));
    return false;
  }
  if (status.st_dev != levels_.back().device || status.st_ino != levels_.back().inode) {
    result_ = failure(describe(name) + " was moved while it was being read");
    return false;
  }
  const file finished(std::exchange(current_, std::move(parent)), name);
  return visit({finished, name, current_.number()});
}

error_or<> walker::run(int top, const visitor& visit) {
  if (!descend(top, "")) return errno == ENOENT ? error_or<>() : system_failure("read", path_);
  for (bool more = true; more;) {
    auto& pending = levels_.back().pending;
    if (pending.empty()) {
      more = ascend(visit);
      continue;
    }
    const auto name = std::move(pending.back());
    pending.pop_back();
    more = step(name, visit);
  }
  return result_;
}

} // namespace troupe::net::owned
