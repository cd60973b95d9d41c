#include "net/process/file_changes.hpp"
#include <ctime>
#include <sys/inotify.h>
#include <sys/stat.h>

namespace troupe::net::process {

void file_watch::add(const std::string& file) {
  if (has_failed_) return;
  if (!events_) events_.reset(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
  // Deleting or replacing a file changes its link count, which is an attribute.
  has_failed_ = ::inotify_add_watch(events_.number(), file.c_str(), IN_MODIFY | IN_ATTRIB | IN_MOVE_SELF) < 0 ||
                ::inotify_add_watch(events_.number(), file.substr(0, file.rfind('/')).c_str(), IN_MOVE_SELF) < 0;
}

bool file_watch::take_changes() {
  const bool is_incomplete = std::exchange(has_failed_, false);
  char discarded[4096];
  return !events_ || ::read(events_.number(), discarded, sizeof discarded) > 0 || is_incomplete;
}

std::optional<file_version> settled_version(const std::string& path, std::chrono::seconds age_min) {
  const auto now = std::time(nullptr);
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || now - status.st_ctim.tv_sec < age_min.count()) return std::nullopt;
  return file_version{static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_ctim.tv_sec,
                      status.st_ctim.tv_nsec};
}

} // namespace troupe::net::process
