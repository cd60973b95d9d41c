#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/walk.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <linux/openat2.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

namespace troupe::actors::runtime::files {

using net::process::fd;

tl::unexpected<troupe::error> errno_failure(std::string_view what) {
  return failure(error::from_errno(what, errno));
}

namespace {
std::optional<std::string> read_all(int n, std::size_t limit) {
  std::string out;
  char buffer[32 * 1024];
  while (out.size() < limit) {
    auto got = ::read(n, buffer, std::min(sizeof buffer, limit - out.size()));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return std::nullopt;
    if (got == 0) break;
    out.append(buffer, static_cast<std::size_t>(got));
  }
  return out;
}
} // namespace

std::optional<std::string> read(const std::string& path, std::size_t limit) {
  fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return std::nullopt;
  return read_all(file.number(), limit);
}

error_or<> write(const std::string& path, std::string_view content, unsigned mode) {
  return storage::files::with_message(storage::files::replace(path, content, storage::files::durability::process_crash,
                                                              {.mode = mode, .concurrent_writers = true}));
}

error_or<> write_durably(const std::string& path, std::string_view content) {
  return storage::files::with_message(
      storage::files::replace(path, content, storage::files::durability::power_failure, {.parent_mode = 0700}));
}

error_or<> put(const std::string& path, std::string_view content) {
  fd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file) return errno_failure("open " + path);
  if (::write(file.number(), content.data(), content.size()) < 0) return errno_failure("write " + path);
  return {};
}

error_or<> make_directories(const std::string& path, unsigned mode) { return net::owned::make_directories(path, mode); }

std::vector<std::string> names(const std::string& path) {
  std::vector<std::string> out;
  std::error_code ec;
  for (std::filesystem::directory_iterator it(path, ec), end; !ec && it != end; it.increment(ec))
    out.push_back(it->path().filename().string());
  std::sort(out.begin(), out.end());
  return out;
}

bool exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::int64_t modified_us(const std::string& path) {
  struct stat s {};
  if (::stat(path.c_str(), &s) != 0) return 0;
  return s.st_mtim.tv_sec * std::int64_t{1'000'000} + s.st_mtim.tv_nsec / 1000;
}

fd open_in_root(const std::string& root, const std::string& path, int flags) {
  // An image or a pod can create a node for any device of the host, and opening a watchdog is enough to start it.
  if ((flags & (O_PATH | O_DIRECTORY)) == 0) {
    const auto found = open_in_root(root, path, O_PATH);
    struct stat s {};
    if (!found || ::fstat(found.number(), &s) != 0) return {};
    if (S_ISREG(s.st_mode))
      return fd(::open(net::owned::path_of_descriptor(found.number()).c_str(), flags | O_CLOEXEC, 0));
    errno = ENODEV;
    return {};
  }
  fd base(::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!base) return {};
  open_how how{};
  how.flags = static_cast<std::uint64_t>(flags | O_CLOEXEC);
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
  return fd(static_cast<int>(::syscall(SYS_openat2, base.number(), path.c_str(), &how, sizeof how)));
}

std::string read_in_root(const std::string& root, const std::string& path, std::size_t limit) {
  const auto file = open_in_root(root, path, O_RDONLY);
  if (!file) return {};
  return read_all(file.number(), limit).value_or(std::string());
}

bool has_bytes(int descriptor) {
  int n = 0;
  return ::ioctl(descriptor, FIONREAD, &n) == 0 && n > 0;
}

} // namespace troupe::actors::runtime::files
