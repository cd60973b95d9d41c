#include "actors/runtime/embedded/log_reader.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/runtime/log_rotation.hpp"
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <utility>
#include <zlib.h>

namespace troupe::actors::runtime {

namespace {

constexpr unsigned log_block_bytes = 64 * 1024;

/// The start of an oversized file may have been freed.
off_t start_of_log_data(int descriptor) { return std::max<off_t>(0, ::lseek(descriptor, 0, SEEK_DATA)); }

/// Reads past `limit` whole lines, or to the end, and returns their number.
std::int64_t skip_compressed_lines(gzFile file, std::int64_t limit) {
  std::string line(log_block_bytes, '\0');
  std::int64_t count = 0;
  while (count < limit && ::gzgets(file, line.data(), static_cast<int>(line.size())) != nullptr)
    if (const auto parsed = policies::oci::parse_log_line(line.c_str()); parsed && !parsed->partial) ++count;
  return count;
}

} // namespace

void log_reader::close_gzip::operator()(gzFile_s* file) const noexcept { ::gzclose(file); }

log_reader::log_reader(std::filesystem::path path, bool follow) : path_(std::move(path)), follow_(follow) {}

error_or<bool> log_reader::open(std::int64_t lines) {
  auto current = open_named(path_.filename());
  if (!current) return tl::unexpected(current.error());
  auto names = rotated_names();
  // The file may have been rotated since it was opened.
  names.erase(std::ranges::find_if(names,
                                   [&](const std::string& name) {
                                     struct stat file{};
                                     return ::stat((path_.parent_path() / name).c_str(), &file) == 0 &&
                                            file.st_ino == current->inode;
                                   }),
              names.end());
  if (!names.empty()) newest_at_start_ = policies::oci::rotation_order(names.back());
  const bool exists = current->descriptor || !names.empty();
  if (lines < 0) return exists;
  passed_ = newest_at_start_;
  policies::oci::tail_finder tail(lines);
  for (;; names.pop_back()) {
    if (current->descriptor) {
      enter(std::move(*current));
      const auto found = file_.gzip ? seek_in_compressed_file(tail.lines_left()) : seek_in_plain_file(tail);
      if (!found || *found) return found;
    }
    if (names.empty()) return exists;
    current = open_named(names.back());
    if (!current) return tl::unexpected(current.error());
  }
}

error_or<bool> log_reader::read(std::string& out) {
  for (;;) {
    if (auto got = read_from_file(out); !got || *got) return got;
    if (is_last_file_) return false;
    // A writer finishes a file before it creates the next one. So the file is read once more after that one is found.
    if (next_.descriptor) {
      enter(std::exchange(next_, {}));
      continue;
    }
    if (auto done = find_next_file(); !done) return tl::unexpected(done.error());
    if (!next_.descriptor) return false;
  }
}

bool log_reader::release_deleted_file() {
  const auto release = [](open_file& file) {
    struct stat status{};
    if (::fstat(file.descriptor.number(), &status) != 0 || status.st_nlink > 0) return false;
    file = {};
    return true;
  };
  release(next_);
  return release(file_);
}

error_or<log_reader::open_file> log_reader::open_named(const std::string& name) const {
  const auto path = path_.parent_path() / name;
  open_file out{.descriptor = net::process::fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC))};
  if (!out.descriptor && errno == ENOENT) return out;
  struct stat status{};
  if (!out.descriptor || ::fstat(out.descriptor.number(), &status) != 0)
    return files::errno_failure("failed to open log file " + path.string());
  out.inode = status.st_ino;
  out.order = policies::oci::rotation_order(name);
  if (!name.ends_with(".gz")) {
    ::lseek(out.descriptor.number(), start_of_log_data(out.descriptor.number()), SEEK_SET);
    return out;
  }
  out.gzip.reset(::gzdopen(::fcntl(out.descriptor.number(), F_DUPFD_CLOEXEC, 0), "rb"));
  if (!out.gzip) return files::errno_failure("failed to open log file " + path.string());
  return out;
}

std::vector<std::string> log_reader::rotated_names() const {
  return policies::oci::rotated_files(files::names(path_.parent_path()), path_.filename().string());
}

error_or<> log_reader::find_next_file() {
  // The current file is opened before the listing, which therefore has every file that precedes it.
  auto next = open_named(path_.filename());
  if (!next) return tl::unexpected(next.error());
  if (file_.descriptor && next->inode == file_.inode) return {};
  for (const auto& name : rotated_names()) {
    if (policies::oci::rotation_order(name) <= passed_) continue;
    auto rotated = open_named(name);
    if (!rotated) return tl::unexpected(rotated.error());
    if (!rotated->descriptor) continue;
    if (rotated->inode != file_.inode) {
      next = std::move(rotated);
      break;
    }
    passed_ = rotated->order;
  }
  next_ = std::move(*next);
  return {};
}

void log_reader::enter(open_file file) {
  file_ = std::move(file);
  if (!file_.order.empty()) passed_ = file_.order;
  is_last_file_ = !follow_ && (file_.order.empty() || file_.order > newest_at_start_);
}

error_or<bool> log_reader::read_from_file(std::string& out) {
  if (!file_.descriptor) return false;
  const auto before = out.size();
  out.resize(before + log_block_bytes);
  const ssize_t got = file_.gzip ? ::gzread(file_.gzip.get(), out.data() + before, log_block_bytes)
                                 : ::read(file_.descriptor.number(), out.data() + before, log_block_bytes);
  out.resize(before + static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  if (got >= 0) return got > 0;
  if (file_.gzip) return failure("failed to decompress log file " + path_.string() + "." + file_.order + ".gz");
  return files::errno_failure("failed to read log file " + path_.string());
}

error_or<bool> log_reader::seek_in_plain_file(policies::oci::tail_finder& tail) {
  constexpr off_t window = off_t{1024} * 1024;
  const int file = file_.descriptor.number();
  const auto start = start_of_log_data(file);
  std::string block;
  for (auto stop = ::lseek(file, 0, SEEK_END); stop > start;) {
    const auto begin = std::max(start, stop - window);
    block.resize(static_cast<std::size_t>(stop - begin));
    const auto got = ::pread(file, block.data(), block.size(), begin);
    if (got < 0) return files::errno_failure("failed to read log file " + path_.string());
    block.resize(static_cast<std::size_t>(got));
    // The line that is cut belongs to the next block, unless it fills this one.
    const auto newline = block.find('\n');
    const auto cut = begin > start && newline != std::string::npos && newline + 1 < block.size() ? newline + 1 : 0;
    stop = begin + static_cast<off_t>(cut);
    if (const auto offset = tail.search(std::string_view(block).substr(cut))) {
      ::lseek(file, stop + static_cast<off_t>(*offset), SEEK_SET);
      return true;
    }
  }
  ::lseek(file, start, SEEK_SET);
  return false;
}

error_or<bool> log_reader::seek_in_compressed_file(std::int64_t& lines) {
  const auto count = skip_compressed_lines(file_.gzip.get(), INT64_MAX);
  if (::gzrewind(file_.gzip.get()) != 0) return files::errno_failure("failed to read log file " + path_.string());
  if (count > lines) return skip_compressed_lines(file_.gzip.get(), count - lines) > 0;
  lines -= count;
  return false;
}

} // namespace troupe::actors::runtime
