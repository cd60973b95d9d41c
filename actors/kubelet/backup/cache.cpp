#include "actors/kubelet/backup/cache.hpp"
#include "net/owned/tree_change.hpp"
#include "policies/text/digest.hpp"
#include "policies/volumes/interface/cache_eviction.hpp"
#include <fcntl.h>
#include <filesystem>
#include <spdlog/spdlog.h>
#include <sys/file.h>

namespace troupe::actors::kubelet {

namespace {

constexpr std::string_view backup_cache_name = "backup-cache";

void trim_backup_caches(const disk_guard& disk) {
  const auto root = std::filesystem::path(disk.data_dir) / backup_cache_name;
  std::vector<policies::cluster::cache_usage> unused;
  std::vector<net::process::fd> locks;
  for (const auto& each : std::filesystem::directory_iterator(root)) {
    net::process::fd lock(::open(each.path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock || ::flock(lock.number(), LOCK_EX | LOCK_NB) != 0) continue;
    locks.push_back(std::move(lock));
    const auto age = std::filesystem::file_time_type::clock::now() - each.last_write_time();
    unused.push_back({each.path().filename(), measure_volume(each.path(), [] { return true; }).bytes,
                      std::chrono::duration_cast<std::chrono::seconds>(age)});
  }
  const auto space = std::filesystem::space(root);
  const auto spare =
      static_cast<std::int64_t>(space.available) - static_cast<std::int64_t>(disk.eviction_reserve(root));
  for (const auto& name : caches_to_evict(std::move(unused), static_cast<std::int64_t>(space.capacity), spare))
    unwrap(net::owned::directory(root).remove(name));
}

} // namespace

backup_cache::backup_cache(disk_guard disk, std::string_view password)
    : disk_(std::move(disk)),
      directory_(std::filesystem::path(disk_.data_dir) / backup_cache_name / text::sha256_hex(password).substr(0, 16)) {
  // Another job can evict the directory until it is locked.
  for (struct stat status{}; status.st_nlink == 0;) {
    unwrap(net::owned::make_directories(directory_, 0700));
    lock_.reset(::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock_ && errno == ENOENT) continue;
    net::owned::require_call(lock_ && ::flock(lock_.number(), LOCK_SH) == 0 && ::fstat(lock_.number(), &status) == 0,
                             "lock", directory_);
  }
  net::owned::require_call(::futimens(lock_.number(), nullptr) == 0, "set the time of", directory_);
  unwrap(net::owned::make_directories(path(), 0700));
}

backup_cache::~backup_cache() {
  lock_.reset();
  try {
    trim_backup_caches(disk_);
  } catch (const std::runtime_error& error) {
    spdlog::warn("volume_backup: cache_not_trimmed error={:?}", std::string_view(error.what()));
  }
}

void backup_cache::clear() const {
  unwrap(net::owned::directory(directory_).remove("restic"));
  unwrap(net::owned::make_directories(path(), 0700));
}

} // namespace troupe::actors::kubelet
