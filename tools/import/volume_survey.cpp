#include "tools/import/volume_survey.hpp"
#include "net/owned/tree_copy.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fcntl.h>
#include <fmt/format.h>
#include <set>
#include <stdexcept>
#include <sys/statvfs.h>
#include <unistd.h>

namespace troupe::tools::kubectl::importing {

namespace fs = std::filesystem;

namespace {

struct volume_surveyor {
  volume_survey found;
  troupe::text::sha256_hasher listing, change_times;
  std::set<ino_t> linked;

  void visit(const net::owned::tree_entry& entry, const std::string& name, std::size_t depth, std::int64_t bytes_left) {
    constexpr std::size_t link_record_bytes = 96;
    const auto status = entry.status();
    const bool is_directory = S_ISDIR(status.st_mode);
    if (is_directory || status.st_nlink == 1 || linked.insert(status.st_ino).second) {
      found.usage.bytes += status.st_blocks * 512;
      ++found.usage.inodes;
    }
    if (linked.size() * link_record_bytes > net::owned::tree_table_bytes_max)
      throw std::runtime_error("the volume has too many hard links to copy within the memory budget");
    if (status.st_uid != ::geteuid()) found.has_other_owners = true;
    listing.add(fmt::format("/{}/{}/{} {} {}", depth, name, status.st_mode, status.st_uid, status.st_gid));
    if (!is_directory) {
      if (S_ISREG(status.st_mode))
        net::owned::require_call(static_cast<bool>(entry.reopen(O_RDONLY | O_NONBLOCK)), "open", entry.path);
      listing.add(fmt::format(" {} {}.{}", status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec));
      change_times.add(fmt::format(" {}.{}", status.st_ctim.tv_sec, status.st_ctim.tv_nsec));
      return;
    }
    if (depth == net::owned::tree_depth_max)
      throw std::runtime_error(fmt::format("the volume has more than {} levels of directories", depth));
    for (const auto& each : entry.names(bytes_left))
      if (const auto child = entry.child(each); child.handle) visit(child, each, depth + 1, bytes_left);
  }
};

/// Clones one file into an unnamed one, which leaves nothing behind.
bool can_reflink(const fs::path& source, const fs::path& directory) {
  net::owned::tree_entry trial{{}, directory.string()};
  trial.handle.reset(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (!trial.handle) return false;
  net::owned::tree_reader reader(source.string());
  reader.start(net::owned::copy_mode::exact);
  while (!reader.done()) {
    const auto change = reader.next();
    if (change.type != net::owned::tree_change::kind::create || change.size == 0) continue;
    reader.try_reflink(trial.handle.number());
    break;
  }
  return trial.status().st_size != 0;
}

} // namespace

volume_survey survey_volume(const fs::path& directory) {
  volume_surveyor walk;
  walk.visit(net::owned::open_tree(directory.string()), "", 0, net::owned::tree_table_bytes_max);
  walk.found.listing = troupe::text::to_hex(walk.listing.finish());
  walk.found.version = walk.found.listing + "-" + troupe::text::to_hex(walk.change_times.finish());
  return walk.found;
}

double space_budget::reserve(const fs::path& source, const fs::path& draft, disk_usage needed) {
  auto home = draft.parent_path();
  while (!fs::exists(fs::symlink_status(home)))
    home = home.parent_path();
  const auto opened = net::owned::open_tree(home.string());
  struct statvfs disk{};
  net::owned::require_call(::access(home.c_str(), W_OK | X_OK) == 0 && ::statvfs(home.c_str(), &disk) == 0, "write to",
                           opened.path);
  // The copy replaces the files of an interrupted one.
  const auto reused = fs::exists(draft) ? survey_volume(draft).usage : disk_usage();
  needed.bytes = can_reflink(source, home) ? 0 : std::max<std::int64_t>(needed.bytes - reused.bytes, 0);
  needed.inodes = std::max<std::int64_t>(needed.inodes - reused.inodes, 0);
  auto& reserved = reserved_[opened.status().st_dev];
  const auto bytes = static_cast<std::int64_t>(disk.f_bavail * disk.f_frsize) - reserved.bytes;
  const auto inodes = static_cast<std::int64_t>(disk.f_favail) - reserved.inodes;
  const auto shortage = [&](std::int64_t wanted, std::int64_t left, std::string_view unit) {
    return std::runtime_error(fmt::format("not enough space in {}: it needs {} {}, and {} are left for it; free some, "
                                          "or create its StorageClass with the parameter \"directory\" on another disk",
                                          opened.path, wanted, unit, left));
  };
  // A file system without a limit reports a total of zero.
  if (disk.f_blocks != 0 && needed.bytes > bytes) throw shortage(((needed.bytes - 1) >> 20) + 1, bytes >> 20, "MiB");
  if (disk.f_files != 0 && needed.inodes > inodes) throw shortage(needed.inodes, inodes, "inodes");
  reserved.bytes += needed.bytes;
  reserved.inodes += needed.inodes;
  if (disk.f_blocks == 0) return 1;
  return static_cast<double>(bytes - needed.bytes) / static_cast<double>(disk.f_blocks * disk.f_frsize);
}

} // namespace troupe::tools::kubectl::importing
