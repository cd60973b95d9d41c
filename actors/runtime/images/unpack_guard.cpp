#include "actors/runtime/images/unpack_guard.hpp"
#include "actors/runtime/interface/files.hpp"
#include <algorithm>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/statvfs.h>

namespace troupe::actors::runtime {

namespace {

/// An entry takes an inode, and usually a block.
constexpr std::uint64_t unpacked_entry_bytes = 4096;
/// This is much less than the margin in the reserve, also with all parallel pulls.
constexpr std::uint64_t free_space_check_bytes = 256 << 10;
/// A small image fits into the margin, so a node under disk pressure can still start one.
constexpr std::uint64_t unchecked_image_bytes = 8 << 20;
/// Even without eviction, the store and the logs need some space.
constexpr std::uint64_t image_reserve_bytes_min = 32 << 20;

} // namespace

unpack_guard::unpack_guard(const std::string& store, std::stop_token stop, layer_limits limits)
    : directory_(::open(store.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)), reserve_(image_reserve::load(store)),
      stop_(std::move(stop)), limits_(limits) {
  reserve_.bytes = std::max(reserve_.bytes, image_reserve_bytes_min);
}

error_or<> unpack_guard::check_layer(std::uint64_t bytes, std::uint64_t entries) const {
  if (bytes > limits_.bytes)
    return failure(error_code::limit_exceeded,
                   fmt::format("the unpacked size exceeds the limit of {} MiB", limits_.bytes >> 20));
  if (entries > limits_.entries)
    return failure(error_code::limit_exceeded,
                   fmt::format("the number of files exceeds the limit of {}", limits_.entries));
  return {};
}

error_or<> unpack_guard::add_to_image(std::uint64_t bytes) {
  const auto before = image_bytes_.fetch_add(bytes), after = before + bytes;
  if (after <= unchecked_image_bytes || before / free_space_check_bytes == after / free_space_check_bytes) return {};
  struct statvfs disk{};
  if (::fstatvfs(directory_.number(), &disk) != 0) return files::errno_failure("read the free space of the disk");
  std::string reserve;
  if (disk.f_files > 0 && disk.f_favail < reserve_.inodes) reserve = fmt::format("{} inodes", reserve_.inodes);
  if (disk.f_blocks > 0 && disk.f_bavail * disk.f_frsize < reserve_.bytes + bytes)
    reserve = fmt::format("{} MiB", reserve_.bytes >> 20);
  if (reserve.empty()) return {};
  return failure(error_code::no_space,
                 fmt::format("not enough disk space: the unpacked image takes more than {} MiB, and the node keeps {} "
                             "free to avoid evictions; free some space, or lower --eviction-hard",
                             before >> 20, reserve));
}

error_or<> unpack_guard::meter::add(std::uint64_t bytes, std::uint64_t entries) {
  if (status_ && guard_.stop_.stop_requested()) status_ = failure(error_code::canceled, "context canceled");
  if (!status_) return status_;
  status_ = guard_.check_layer(bytes_ += bytes, entries_ += entries);
  if (status_) status_ = guard_.add_to_image(bytes + entries * unpacked_entry_bytes);
  if (!status_) guard_.was_exceeded_ = true;
  return status_;
}

} // namespace troupe::actors::runtime
