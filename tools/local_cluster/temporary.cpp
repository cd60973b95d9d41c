#include "tools/local_cluster/temporary.hpp"
#include "policies/framework/command_error.hpp"
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::tools::local_cluster {

namespace {

std::string owner_lock_file(const cluster_spec& spec) { return spec.directory() + "/owner.lock"; }

} // namespace

net::process::fd make_temporary(const cluster_spec& spec) {
  // The file stays empty until it is locked, so that a new cluster never looks abandoned.
  const auto path = owner_lock_file(spec);
  net::process::fd lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.number(), LOCK_EX) != 0 || ::ftruncate(lock.number(), 1) != 0)
    throw command_error(fmt::format("cannot lock {}: {}", path, std::strerror(errno)));
  return lock;
}

void make_permanent(const cluster_spec& spec) {
  if (const auto path = owner_lock_file(spec); ::unlink(path.c_str()) != 0)
    throw command_error(fmt::format("cannot remove {}: {}", path, std::strerror(errno)));
}

bool is_abandoned(const cluster_spec& spec) {
  const net::process::fd lock(::open(owner_lock_file(spec).c_str(), O_RDONLY | O_CLOEXEC));
  return lock && ::lseek(lock.number(), 0, SEEK_END) > 0 && ::flock(lock.number(), LOCK_SH | LOCK_NB) == 0;
}

} // namespace troupe::tools::local_cluster
