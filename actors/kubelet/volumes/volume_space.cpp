#include "actors/kubelet/volumes/volume_space.hpp"
#include "net/owned/tree_change.hpp"
#include "policies/framework/command_error.hpp"
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/xattr.h>

namespace troupe::actors::kubelet {

namespace {

void punch_zero_blocks_of(const net::owned::entry& entry) {
  constexpr std::int64_t block_bytes = 64 << 10;
  const auto& status = entry.self.status();
  if (!S_ISREG(status.st_mode) || status.st_size < block_bytes) return;
  const net::process::fd file(::openat(entry.parent, entry.name.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  net::owned::require_call(static_cast<bool>(file), "open", entry.name);
  // A change would remove these privileges.
  if ((status.st_mode & (S_ISUID | S_ISGID)) != 0 || ::fgetxattr(file.number(), "security.capability", nullptr, 0) > 0)
    return;
  const std::string zeros(block_bytes, '\0');
  for (std::int64_t start = 0, end = 0; start < status.st_size; start = end + block_bytes) {
    end = start;
    while (net::owned::read_range(file.number(), end, block_bytes, entry.name) == zeros)
      end += block_bytes;
    if (end == start) continue;
    const int result = ::fallocate(file.number(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, start, end - start);
    net::owned::require_call(result == 0 || errno == EOPNOTSUPP, "punch a hole in", entry.name);
  }
  const std::array<timespec, 2> times{status.st_atim, status.st_mtim};
  net::owned::require_call(::futimens(file.number(), times.data()) == 0, "set the time of", entry.name);
}

} // namespace

std::size_t copy_memory_bytes(const environment& env) {
  return env.memory()->share(16, 8 << 20, net::owned::tree_table_bytes_max);
}

volume_size measure_volume(const std::string& path, const std::function<bool()>& may_continue) {
  volume_size size;
  const auto walked = net::owned::directory(path).walk([&](const net::owned::entry& entry) {
    const auto& status = entry.self.status();
    const auto links = S_ISDIR(status.st_mode) ? 1 : static_cast<std::int64_t>(status.st_nlink);
    size.bytes += status.st_blocks * 512 / std::max<std::int64_t>(links, 1);
    size.complete = may_continue();
    return size.complete;
  });
  return walked ? size : volume_size{size.bytes, false, walked.error()};
}

std::uintmax_t reserved_disk_bytes(const std::string& directory) {
  return std::min(std::filesystem::space(directory).capacity / 20, std::uintmax_t{1} << 30);
}

void require_free_space(const std::string& directory, std::int64_t bytes) {
  const auto available = std::filesystem::space(directory).available, reserve = reserved_disk_bytes(directory);
  if (available < static_cast<std::uintmax_t>(bytes) + reserve)
    throw command_error(fmt::format("not enough space in {}: {} MiB are free, and the copy needs at least {} MiB plus "
                                    "a reserve of {} MiB",
                                    directory, available >> 20, bytes >> 20, reserve >> 20));
}

void punch_zero_blocks(const std::string& directory) {
  unwrap(net::owned::directory(directory).walk([](const net::owned::entry& entry) {
    punch_zero_blocks_of(entry);
    return true;
  }));
}

} // namespace troupe::actors::kubelet
