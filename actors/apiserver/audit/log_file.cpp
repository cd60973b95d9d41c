#include "actors/apiserver/audit/log_file.hpp"
#include "net/owned/directory.hpp"
#include "net/process/log_output.hpp"
#include <cerrno>
#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::audit {

tl::unexpected<error> log_file::system_failure(std::string_view action) const {
  const int number = errno;
  return failure(error::from_errno(fmt::format("{} {}", action, path_.string()), number));
}

error_or<> log_file::open() {
  if (is_standard_output()) return {};
  // An existing directory keeps its mode, because it can have other uses. `::open` reports a missing one.
  if (std::error_code ignored; std::filesystem::create_directories(directory(), ignored))
    if (!net::owned::directory(directory()).set_mode(0700))
      spdlog::warn("audit: cannot_restrict path={}", directory().string());
  net::process::fd opened(::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!opened) return system_failure("open");
  struct stat status{};
  if (::fstat(opened.number(), &status) != 0) return system_failure("read");
  // An existing file may be readable by others. A device or a pipe keeps its permissions.
  if (S_ISREG(status.st_mode) && (status.st_mode & 0077) != 0 && ::fchmod(opened.number(), 0600) != 0)
    return system_failure("restrict the permissions of");
  file_ = std::move(opened);
  size_ = static_cast<std::uint64_t>(status.st_size);
  return {};
}

error_or<> log_file::write(std::string_view lines, api::time_point now) {
  if (auto opened = file_ ? error_or<>() : open(); !opened) return opened;
  // With --detach or OpenRC, standard output is the node's log, which has its own limit.
  if (auto& node_log = net::process::standard_error_output();
      is_standard_output() && node_log.shares_file_with(STDOUT_FILENO))
    return node_log.write(lines).empty() ? error_or<>() : system_failure("write");
  const auto size_max = static_cast<std::uint64_t>(limits_.megabytes) << 20;
  if (!is_standard_output() && size_max > 0 && size_ > 0 && size_ + lines.size() > size_max)
    if (auto rotated = rotate(now); !rotated) return rotated;
  while (!lines.empty()) {
    const auto written = ::write(is_standard_output() ? STDOUT_FILENO : file_.number(), lines.data(), lines.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return system_failure("write");
    size_ += static_cast<std::uint64_t>(written);
    lines.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

error_or<> log_file::rotate(api::time_point now) {
  const auto backup = directory() / policies::audit::backup_name(path_.filename().string(), now);
  file_.reset();
  if (rename(path_.c_str(), backup.c_str()) != 0 && errno != ENOENT) return system_failure("rotate");
  delete_expired_backups(now);
  return open();
}

void log_file::delete_expired_backups(api::time_point now) const {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory(), error), end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename().string());
  if (error) spdlog::warn("audit: cannot_list path={} error=\"{}\"", directory().string(), error.message());
  for (const auto& name : policies::audit::outdated(path_.filename().string(), names, limits_, now))
    if (std::filesystem::remove(directory() / name, error); error)
      spdlog::warn("audit: cannot_delete file={} error=\"{}\"", name, error.message());
}

} // namespace troupe::actors::audit
