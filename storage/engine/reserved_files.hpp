#pragma once
#include "storage/engine/disk_reserve.hpp"
#include <fcntl.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

namespace troupe::storage::engine {

/// Lets RocksDB write from the disk reserve. It cannot repeat a failed append, so each append gets its space first.
class reserved_files final : public rocksdb::FileSystemWrapper {
public:
  reserved_files() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "troupe.reserved_files"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& o,
                                    std::unique_ptr<rocksdb::FSWritableFile>* out,
                                    rocksdb::IODebugContext* debug) override {
    constexpr std::uint64_t inode_bytes = 256 << 10; // XFS needs free space to create even an empty file.
    auto s = FileSystemWrapper::NewWritableFile(name, o, out, debug);
    if (s.IsNoSpace() && release_from_reserve(inode_bytes)) s = FileSystemWrapper::NewWritableFile(name, o, out, debug);
    if (s.ok() && has_disk_reserve()) *out = std::make_unique<file>(std::move(*out), name);
    return s;
  }

private:
  class file final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    file(std::unique_ptr<rocksdb::FSWritableFile> inner, const std::string& name)
        : FSWritableFileOwnerWrapper(std::move(inner)), fd_(::open(name.c_str(), O_WRONLY | O_CLOEXEC)) {
      disable_copy_on_write(fd_); // An append can rewrite the last block.
    }
    ~file() override {
      if (fd_ >= 0) ::close(fd_);
    }
    rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& o,
                             rocksdb::IODebugContext* debug) override {
      allocate_with_reserve(fd_, GetFileSize(o, debug), data.size());
      return FSWritableFileOwnerWrapper::Append(data, o, debug);
    }
    rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& o,
                             const rocksdb::DataVerificationInfo& checksum, rocksdb::IODebugContext* debug) override {
      allocate_with_reserve(fd_, GetFileSize(o, debug), data.size());
      return FSWritableFileOwnerWrapper::Append(data, o, checksum, debug);
    }

  private:
    int fd_; ///< a second descriptor, because RocksDB does not expose its own
  };
};

} // namespace troupe::storage::engine
