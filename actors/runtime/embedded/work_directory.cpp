#include "actors/runtime/embedded/work_directory.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include <atomic>
#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

namespace troupe::actors::runtime {

namespace {

/// The result is closed if another process or object holds a conflicting lock and `operation` has LOCK_NB.
net::process::fd lock_directory(const std::string& path, int operation) {
  net::process::fd out(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  while (out && ::flock(out.number(), operation) != 0)
    if (errno != EINTR) out.reset();
  return out;
}

} // namespace

work_directory::work_directory(const std::string& store) : parent_(store + "/tmp") {
  static std::atomic<unsigned> counter{0};
  (void)files::make_directories(parent_, 0700);
  // This lock keeps `remove_abandoned` out until the new directory has its own.
  const auto creating = lock_directory(parent_, LOCK_SH);
  do {
    name_ = fmt::format("{}-{}", ::getpid(), ++counter);
    path_ = parent_ + "/" + name_;
  } while (::mkdir(path_.c_str(), 0700) != 0 && errno == EEXIST);
  lock_ = lock_directory(path_, LOCK_EX);
}

work_directory::~work_directory() { (void)net::owned::directory(parent_).remove(name_); }

void work_directory::remove_abandoned(const std::string& store) {
  const auto parent = store + "/tmp";
  const auto cleaning = lock_directory(parent, LOCK_EX);
  const auto prefix = parent + "/";
  for (auto& name : files::names(parent))
    if (lock_directory(prefix + name, LOCK_EX | LOCK_NB)) (void)net::owned::directory(parent).remove(name);
}

} // namespace troupe::actors::runtime
