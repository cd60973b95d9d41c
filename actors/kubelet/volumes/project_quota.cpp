#include "actors/kubelet/volumes/project_quota.hpp"
#include "net/process/fd.hpp"
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/quota.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace {

/// Projects of people have small numbers. The inode is the directory's own as long as it is there.
std::uint32_t project_of(const struct stat& s) {
  constexpr std::uint32_t first = 0x40000000;
  return first | (static_cast<std::uint32_t>(s.st_ino) & (first - 1));
}

bool limit(int fd, std::int64_t bytes) {
  struct stat s{};
  if (::fstat(fd, &s) != 0) return false;
  auto project = project_of(s);
  constexpr std::int64_t block = 1024; // The unit of the call, whatever the file system's own is.
  if_dqblk quota{};
  quota.dqb_bhardlimit = static_cast<std::uint64_t>((bytes + block - 1) / block);
  quota.dqb_valid = QIF_BLIMITS;
  if (::syscall(SYS_quotactl_fd, fd, QCMD(Q_SETQUOTA, PRJQUOTA), project, &quota) != 0) return false;
  fsxattr attributes{};
  if (::ioctl(fd, FS_IOC_FSGETXATTR, &attributes) != 0) return false;
  if (attributes.fsx_projid == project) return true;
  // The directory is new and empty: what is made in it belongs to the project, too.
  attributes.fsx_projid = project;
  attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
  return ::ioctl(fd, FS_IOC_FSSETXATTR, &attributes) == 0;
}

} // namespace

bool limit_directory(const std::string& path, std::int64_t bytes) {
  const net::process::fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return directory && limit(directory.number(), bytes);
}

} // namespace troupe::actors::kubelet
