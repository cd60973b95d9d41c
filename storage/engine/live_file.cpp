#include "storage/engine/live_file.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/engine/rocksdb_engine.hpp"
#include "storage/engine/wal_check.hpp"
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <rocksdb/convenience.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

namespace troupe::storage::engine {

namespace {

failure damage_of(const live_file& file, std::string_view symptom) {
  return failure(error{errc::damaged, fmt::format("{} {}", file.path, symptom)});
}

/// A process that lacks descriptors or memory has learned nothing about the file.
failure access_error(const live_file& file, int number) {
  if (number == ENOENT || number == ENOTDIR) return damage_of(file, "is missing");
  return failure(error{number == EIO ? errc::damaged : errc::io,
                       fmt::format("cannot read {}: {}", file.path, std::generic_category().message(number))});
}

result<void> compare_checksum(const live_file& file) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> in(std::fopen(file.path.c_str(), "re"), std::fclose);
  if (!in) return access_error(file, errno);
  // Even with relatime, the first read after each append would write the inode. Only the file's owner can avoid that.
  ::fcntl(::fileno(in.get()), F_SETFL, O_NOATIME);
  std::string buffer(64 << 10, '\0');
  std::uint32_t checksum = 0;
  for (auto left = file.bytes; left > 0; left -= buffer.size()) {
    buffer.resize(std::min<std::uint64_t>(left, buffer.size()));
    if (std::fread(buffer.data(), buffer.size(), 1, in.get()) != 1) return damage_of(file, "cannot be read to its end");
    checksum = crc32c(buffer, checksum);
  }
  if (checksum != file.checksum) return damage_of(file, "has a wrong checksum");
  return {};
}

} // namespace

result<void> check_metadata(const live_file& file) {
  struct stat found{};
  if (::stat(file.path.c_str(), &found) != 0) return access_error(file, errno);
  if (!S_ISREG(found.st_mode) || (file.inode != 0 && found.st_ino != file.inode))
    return damage_of(file, "was replaced, so new writes do not reach it");
  const auto size = static_cast<std::uint64_t>(found.st_size), expected = std::max(file.bytes, file.allocated);
  // The loss of unused space is harmless.
  if (size >= expected || (size >= file.bytes && compare_checksum(file))) return {};
  return damage_of(file, fmt::format("is truncated: it has {} of {} bytes", size, expected));
}

result<void> check_content(const live_file& file) {
  const int fd = ::open(file.path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0) return access_error(file, errno);
  ::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  ::close(fd);
  if (file.kind == live_file::format::checksummed) return compare_checksum(file);
  if (file.kind == live_file::format::manifest)
    return check_write_ahead_logs(std::filesystem::path(file.path).parent_path()).map([](wal_verdict) {});
  const auto status = rocksdb::VerifySstFileChecksum(rocksdb::Options(), rocksdb::EnvOptions(), file.path);
  if (status.IsIOError() && status.ToString().find(std::generic_category().message(EIO)) == std::string::npos)
    return failure(error{errc::io, status.ToString()});
  if (!status.ok()) return damage_of(file, "is corrupt: " + status.ToString());
  return {};
}

} // namespace troupe::storage::engine
