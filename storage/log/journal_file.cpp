#include "storage/log/journal_file.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/engine/directory.hpp"
#include "storage/engine/disk_reserve.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sstream>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::storage::log {

namespace {

engine::failure io_error(std::string_view doing, const std::string& path) {
  auto code = errno == ENOSPC || errno == EDQUOT ? engine::errc::no_space : engine::errc::io;
  return engine::failure(engine::error{code, fmt::format("{} {}: {}", doing, path, std::strerror(errno))});
}

/// Without it the file grows as it is written, which only costs time.
bool reserve(int fd, std::uint64_t bytes) {
  engine::allocate_with_reserve(fd, 0, bytes);
  int done = 0;
  do
    done = ::fallocate(fd, 0, 0, static_cast<off_t>(bytes));
  while (done != 0 && errno == EINTR);
  if (done == 0) return true;
  return (errno == EOPNOTSUPP || errno == ENOSYS) && ::ftruncate(fd, static_cast<off_t>(bytes)) == 0;
}

} // namespace

engine::result<std::shared_ptr<journal_file>> journal_file::create(const std::string& path, std::string_view beginning,
                                                                   std::uint64_t bytes) {
  auto unfinished = path + ".new";
  constexpr int flags = O_CREAT | O_TRUNC | O_RDWR | O_CLOEXEC;
  constexpr std::uint64_t inode_bytes = 256 << 10; // XFS needs free space to create even an empty file.
  int fd = ::open(unfinished.c_str(), flags, 0600);
  if (fd < 0 && errno == ENOSPC && engine::release_from_reserve(inode_bytes))
    fd = ::open(unfinished.c_str(), flags, 0600);
  if (fd < 0) return io_error("create", unfinished);
  engine::disable_copy_on_write(fd);
  std::shared_ptr<journal_file> self(new journal_file(unfinished, fd, bytes));
  if (!reserve(fd, bytes)) {
    auto why = io_error("reserve space for", path);
    ::unlink(unfinished.c_str());
    return why;
  }
  if (auto ok = self->write(0, beginning); !ok) return tl::unexpected(ok.error());
  if (auto ok = engine::to_result(files::commit(unfinished, path, files::durability::power_failure)); !ok)
    return tl::unexpected(ok.error());
  self->path_ = path;
  return self;
}

engine::result<std::shared_ptr<journal_file>> journal_file::open(const std::string& path) {
  int fd = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (fd < 0) return io_error("open", path);
  std::shared_ptr<journal_file> self(new journal_file(path, fd, 0));
  struct stat found{};
  if (::fstat(fd, &found) != 0) return io_error("stat", path);
  self->size_ = static_cast<std::uint64_t>(found.st_size);
  return self;
}

std::uint64_t journal_file::inode() const {
  struct stat found{};
  return ::fstat(fd_, &found) == 0 ? found.st_ino : 0;
}

journal_file::~journal_file() { ::close(fd_); }

engine::result<void> journal_file::write(std::uint64_t at, std::string_view bytes) {
  // So much is written at once that the file system's own writes do not count; long writes come seldom, or so many that
  // the disk should not get them twice.
  constexpr std::uint64_t step = 256 << 10, short_max = 64 << 10;
  auto written = put(at, bytes);
  // Even an allocated range needs new blocks on Btrfs, if a snapshot shares it or an earlier release created the file.
  while (!written && written.error().code == engine::errc::no_space && engine::release_from_reserve(step)) {
    drains_reserve_ = true;
    written = put(at, bytes);
  }
  if (!written) return written;
  const auto end = at + bytes.size();
  if (end <= written_) return {};
  written_ = end;
  const auto ahead = std::min(size_, (end / step + 1) * step);
  if (bytes.size() > short_max || ahead <= end) return {};
  if (put(end, std::string(ahead - end, '\0'))) written_ = ahead; // Where they do not fit the data still does.
  return {};
}

engine::result<void> journal_file::put(std::uint64_t at, std::string_view bytes) const {
  while (!bytes.empty()) {
    auto n = ::pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(at));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return io_error("write", path_);
    at += static_cast<std::uint64_t>(n);
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
  return {};
}

engine::result<void> journal_file::sync() {
  if (::fdatasync(fd_) != 0) return io_error("sync", path_);
  return {};
}

engine::result<std::string> journal_file::read(std::uint64_t at, std::size_t bytes) const {
  std::string out(bytes, '\0');
  for (std::size_t done = 0; done < bytes;) {
    auto n = ::pread(fd_, out.data() + done, bytes - done, static_cast<off_t>(at + done));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return io_error("read", path_);
    if (n == 0) return engine::failure(engine::error{engine::errc::damaged, path_ + " is too short"});
    done += static_cast<std::size_t>(n);
  }
  return out;
}

engine::result<std::string> journal_file::read_all() const {
  // Holes would say where the data ends, but not every file system tells the truth about what it has just been given.
  constexpr std::size_t piece = 256 << 10;
  const std::string zeros(piece, '\0');
  for (auto end = size_; end > 0;) {
    const auto start = (end - 1) / piece * piece;
    auto last = read(start, end - start);
    if (!last) return last;
    if (!zeros.starts_with(*last)) {
      // Reading the whole piece leaves capacity for the padding that the caller restores.
      auto out = read(0, end);
      if (out) out->resize(start + last->find_last_not_of('\0') + 1);
      return out;
    }
    end = start;
  }
  return std::string();
}

engine::result<void> journal_file::clear_from(std::uint64_t end) {
  if (::ftruncate(fd_, static_cast<off_t>(end)) != 0) return io_error("truncate", path_);
  written_ = std::min(written_, end);
  if (!reserve(fd_, std::max(size_, end))) size_ = end;
  if (::fsync(fd_) != 0) return io_error("sync", path_);
  return {};
}

namespace {

/// The size is fixed and less than a sector, so overwriting the line is atomic.
std::string watermark_line(journal_position end) {
  const auto position = fmt::format("{:08x} {:08x}", end.file, end.offset);
  return fmt::format("{} {:08x}\n", position, engine::crc32c(position));
}

} // namespace

engine::result<void> watermark::check(journal_position end) {
  std::error_code error;
  if (path_.empty() || (!std::filesystem::exists(path_, error) && !error)) return {};
  auto opened = journal_file::open(path_);
  if (!opened) return tl::unexpected(opened.error());
  file_ = std::move(*opened);
  const auto line = file_->read(0, std::min<std::uint64_t>(file_->size(), watermark_line({}).size()));
  if (!line) return tl::unexpected(line.error());
  journal_position synced;
  std::istringstream(*line) >> std::hex >> synced.file >> synced.offset;
  const bool is_valid = *line == watermark_line(synced);
  if (is_valid && synced <= end) return {};
  const auto cause = is_valid ? fmt::format("acknowledged writes are lost: the journal ends at offset {} of file {}, "
                                            "but it was synced up to offset {} of file {}",
                                            end.offset, end.file, synced.offset, synced.file)
                              : "the journal cannot be checked for lost writes, because its watermark is damaged";
  return engine::failure(engine::error{
      engine::errc::damaged,
      fmt::format("{} (without a backup or another member, delete {} to skip this check)", cause, path_)});
}

engine::result<void> watermark::advance(journal_position end) {
  if (path_.empty()) return {};
  const auto line = watermark_line(end);
  const auto written =
      file_ ? file_->put(0, line)
            : journal_file::create(path_, line, line.size()).map([this](auto created) { file_ = std::move(created); });
  // The node reports a full disk, and must still commit deletions. The previous watermark remains a lower bound.
  return !written && written.error().code == engine::errc::no_space ? engine::result<void>() : written;
}

} // namespace troupe::storage::log
