#include "storage/engine/directory.hpp"
#include "storage/engine/checksum.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace troupe::storage::engine {

namespace fs = std::filesystem;

namespace {

constexpr std::string_view magic = "troupe-store";
constexpr const char* lock_name = "lock";
constexpr const char* format_name = "FORMAT";
constexpr const char* creating_name = "CREATING";

failure io_error(std::string_view doing, const std::string& path) {
  auto code = errno == ENOSPC ? errc::no_space : errc::io;
  return failure(error{code, fmt::format("{} {}: {}", doing, path, std::strerror(errno))});
}

std::string format_text() {
  auto body = fmt::format("{} {}\n", magic, directory_format);
  return fmt::format("{}{:08x}\n", body, crc32c(body));
}

result<int> read_format(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::string text(std::istreambuf_iterator<char>(in), {});
  auto line = text.find('\n');
  if (!text.starts_with(magic) || line == std::string::npos)
    return failure(error{errc::damaged, path + " is not readable"});
  auto body = std::string_view(text).substr(0, line + 1);
  if (std::string_view(text).substr(line + 1) != fmt::format("{:08x}\n", crc32c(body)))
    return failure(error{errc::damaged, path + " has a wrong checksum"});
  int version = std::atoi(text.c_str() + magic.size());
  if (version > directory_format)
    return failure(error{errc::newer_format, fmt::format("{}: format {}, but this version supports formats up to {}",
                                                         path, version, directory_format)});
  return version;
}

result<void> write_file(const std::string& dir, const char* name, std::string_view text) {
  return to_result(files::replace(dir + "/" + name, text, files::durability::power_failure));
}

result<void> remove_creating_marker(const std::string& path) {
  const auto marker = path + "/" + creating_name;
  if (::unlink(marker.c_str()) != 0 && errno != ENOENT) return io_error("delete", marker);
  return {};
}

/// Decides whether the path may be used at all, before anything is written there.
result<void> refuse_foreign(const std::string& path) {
  std::error_code ec;
  if (fs::exists(path + "/" + format_name, ec) || fs::exists(path + "/" + creating_name, ec)) return {};
  for (auto& entry : fs::directory_iterator(path, ec)) {
    auto name = entry.path().filename().string();
    if (name != lock_name && name != std::string(creating_name) + ".new" && name != "MEMBER" && !survives_repair(name))
      return failure(error{errc::foreign, fmt::format("{} contains \"{}\" but no {}", path, name, format_name)});
  }
  if (ec) return failure(error{errc::io, fmt::format("{}: {}", path, ec.message())});
  return {};
}

} // namespace

result<directory> directory::open(const std::string& path) {
  std::error_code ec;
  if (auto ok = to_result(files::create_directories(path, 0777, files::durability::power_failure)); !ok)
    return tl::unexpected(ok.error());
  if (auto ok = refuse_foreign(path); !ok) return tl::unexpected(ok.error());
  fs::permissions(path, fs::perms::owner_all, ec); // It holds secrets.
  if (ec) return failure(error{errc::io, fmt::format("restrict the permissions of {}: {}", path, ec.message())});
  auto lock_path = path + "/" + lock_name;
  int fd = ::open(lock_path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
  if (fd < 0) return io_error("open", lock_path);
  directory self(path, fd);
  if (::flock(fd, LOCK_EX | LOCK_NB) != 0)
    return errno == EWOULDBLOCK ? failure(error{errc::locked, path}) : io_error("lock", lock_path);
  if (fs::exists(path + "/" + format_name, ec)) {
    auto found = read_format(path + "/" + format_name);
    if (!found) return tl::unexpected(found.error());
    self.format_ = *found;
    // A crash can leave the marker beside FORMAT. If FORMAT were lost later, the marker would get the data deleted.
    if (auto ok = remove_creating_marker(path); !ok) return tl::unexpected(ok.error());
    return self;
  }
  if (ec) return failure(error{errc::io, fmt::format("read {}/{}: {}", path, format_name, ec.message())});
  self.fresh_ = true;
  if (fs::exists(path + "/" + creating_name, ec)) {
    for (auto& entry : fs::directory_iterator(path, ec))
      if (!ec && entry.is_directory() && !survives_repair(entry.path().filename().string()))
        fs::remove_all(entry.path(), ec);
  } else if (auto ok = write_file(path, creating_name, magic); !ok) {
    return tl::unexpected(ok.error());
  }
  if (ec) return failure(error{errc::io, fmt::format("{}: {}", path, ec.message())});
  return self;
}

directory::directory(directory&& other) noexcept
    : path_(std::move(other.path_)), lock_(std::exchange(other.lock_, -1)), fresh_(other.fresh_),
      format_(other.format_) {}

directory::~directory() {
  if (lock_ >= 0) ::close(lock_);
}

result<void> to_result(const files::result& outcome) {
  if (outcome) return {};
  const auto& [number, message] = outcome.error();
  return failure(error{number == ENOSPC || number == EDQUOT ? errc::no_space : errc::io, message});
}

result<void> sync_directory(const std::string& path) { return to_result(files::sync(path)); }

bool survives_repair(std::string_view name) {
  return name == "lost+found" || name == "damaged" || name == "reserve" || name == "shards";
}

live_file directory::format_file() const {
  const auto content = format_text();
  return {path_ + "/" + format_name, live_file::format::checksummed, content.size(), crc32c(content)};
}

bool directory::is_replaced() const {
  struct stat held{}, named{};
  return ::fstat(lock_, &held) == 0 && ::stat((path_ + "/" + lock_name).c_str(), &named) == 0 &&
         held.st_ino != named.st_ino;
}

result<void> directory::complete() {
  if (!fresh_ && format_ == directory_format) return {};
  if (auto ok = sync_directory(path_); !ok) return ok; // What FORMAT vouches for must not come after it.
  if (auto ok = write_file(path_, format_name, format_text()); !ok) return ok;
  if (auto ok = remove_creating_marker(path_); !ok) return ok;
  fresh_ = false;
  format_ = directory_format;
  return {};
}

} // namespace troupe::storage::engine
