#include "actors/kubelet/volumes/volume_space.hpp"
#include "actors/kubelet/machine.hpp"
#include "net/owned/tree_change.hpp"
#include "policies/kubelet/volumes/backup_rules.hpp"
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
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

bool shares_free_space(const std::string& first, const std::string& second) {
  struct stat first_status{};
  struct stat second_status{};
  if (::stat(first.c_str(), &first_status) != 0 || ::stat(second.c_str(), &second_status) != 0) return false;
  if (first_status.st_dev == second_status.st_dev) return true;
  // Btrfs subvolumes have different device numbers. They report the same capacity and no inode count.
  const auto one = file_system_of(first), other = file_system_of(second);
  return one.inodes == 0 && other.inodes == 0 && one.capacity_bytes == other.capacity_bytes;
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
  return walked ? size : volume_size{size.bytes, false, walked.error().message()};
}

std::uintmax_t disk_guard::eviction_reserve(const std::string& directory) const {
  if (!shares_free_space(data_dir, directory)) return 0;
  return policies::node::eviction_reserve_bytes(thresholds, file_system_of(data_dir));
}

void disk_guard::require_eviction_reserve(const std::string& directory, std::int64_t bytes) const {
  if (!shares_free_space(data_dir, directory)) return;
  const auto checked =
      policies::node::check_eviction_reserve(thresholds, file_system_of(data_dir), static_cast<std::uint64_t>(bytes));
  if (!checked)
    throw disk_space_error(fmt::format("not enough space in {}: {}; free some space, or lower --eviction-hard",
                                       data_dir, checked.error()));
}

void disk_guard::require_free_space(const std::string& directory, std::int64_t bytes) const {
  require_eviction_reserve(directory, bytes);
  const auto space = std::filesystem::space(directory);
  const auto reserve = std::min(space.capacity / 20, std::uintmax_t{1} << 30);
  if (space.available < static_cast<std::uintmax_t>(bytes) + reserve)
    throw disk_space_error(fmt::format(
        "not enough space in {}: {} MiB are free, and the copy needs at least {} MiB plus a reserve of {} MiB",
        directory, space.available >> 20, bytes >> 20, reserve >> 20));
}

void punch_zero_blocks(const std::string& directory) {
  unwrap(net::owned::directory(directory).walk([](const net::owned::entry& entry) {
    punch_zero_blocks_of(entry);
    return true;
  }));
}

} // namespace troupe::actors::kubelet
