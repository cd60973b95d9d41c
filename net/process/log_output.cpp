#include "net/process/log_output.hpp"
#include "net/process/fd.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <string>
#include <sys/stat.h>

namespace troupe::net::process {

namespace {

std::string link_of_log(int descriptor) { return "/proc/self/fd/" + std::to_string(descriptor); }

std::filesystem::path path_of_log(int descriptor) {
  std::error_code ignored;
  return std::filesystem::read_symlink(link_of_log(descriptor), ignored);
}

std::string read_log_range(int descriptor, off_t begin, off_t end) {
  const fd file(::open(link_of_log(descriptor).c_str(), O_RDONLY | O_CLOEXEC));
  std::string text(static_cast<std::size_t>(end - begin), '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(file.number(), text.data(), text.size(), begin), 0)));
  return text;
}

} // namespace

log_output::log_output(int descriptor, std::size_t bytes_max)
    : descriptor_(descriptor), bytes_max_(static_cast<off_t>(bytes_max)) {
  if (struct stat file{}; path_of_log(descriptor).filename() != "troupe.log" && ::fstat(descriptor, &file) == 0)
    foreign_bytes_ = file.st_size;
}

std::string_view log_output::write(std::string_view lines) {
  const std::scoped_lock lock(mutex_);
  rotate_before(lines.size());
  while (!lines.empty()) {
    const auto count = ::write(descriptor_, lines.data(), lines.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    lines.remove_prefix(static_cast<std::size_t>(count));
  }
  return lines;
}

bool log_output::shares_file_with(int descriptor) const {
  struct stat ours{}, theirs{};
  return ::fstat(descriptor_, &ours) == 0 && ::fstat(descriptor, &theirs) == 0 && S_ISREG(ours.st_mode) &&
         ours.st_dev == theirs.st_dev && ours.st_ino == theirs.st_ino;
}

void log_output::rotate_before(std::size_t incoming) {
  struct stat file{};
  if (::fstat(descriptor_, &file) != 0 || !S_ISREG(file.st_mode)) return;
  if (file.st_size < foreign_bytes_) foreign_bytes_ = 0; // Another process has truncated the file.
  const auto own_bytes = file.st_size - foreign_bytes_;
  if (own_bytes == 0 || own_bytes + static_cast<off_t>(incoming) <= bytes_max_) return;
  // An earlier release may have left a file of any size.
  auto content = read_log_range(descriptor_, file.st_size - std::min(own_bytes, bytes_max_), file.st_size);
  if (own_bytes > bytes_max_) content.erase(0, content.find('\n') + 1);
  // Truncating first makes room for the copy on a full disk.
  if (::ftruncate(descriptor_, foreign_bytes_) != 0) return;
  ::lseek(descriptor_, foreign_bytes_, SEEK_SET);
  if (file.st_nlink == 0) return;
  const auto saved = storage::files::replace(
      path_of_log(descriptor_).concat(".1"), content, storage::files::durability::process_crash,
      {.mode = file.st_mode & 0666U, .owner = storage::files::ownership{file.st_uid, file.st_gid}});
  if (saved) return;
  const auto notice = "troupe: earlier lines of this log were discarded: " + saved.error().message + "\n";
  [[maybe_unused]] const auto written = ::write(descriptor_, notice.data(), notice.size());
}

log_output& standard_error_output() {
  static auto& output = *new log_output(STDERR_FILENO); // The log's thread can outlive static objects.
  return output;
}

} // namespace troupe::net::process
