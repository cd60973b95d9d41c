#include "actors/apiserver/audit/writer.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/health/problems/audit_events_lost.hpp"
#include "policies/framework/health/problems/audit_log_unwritable.hpp"
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::audit {

namespace {

namespace fs = std::filesystem;

auto log_file_failure(std::string_view action, const std::string& path) {
  const int number = errno;
  return failure(error::from_errno(fmt::format("{} {}", action, path), number));
}

constexpr std::size_t batch_max = 1 << 20; ///< bytes that are written together
constexpr std::chrono::minutes silence{1};

api::json::object describe(const writer_state& s) { return {{"written", s.written}, {"lost", s.from->lost()}}; }

} // namespace

log_file::~log_file() { close(); }

void log_file::close() {
  if (fd_ > STDERR_FILENO) ::close(fd_);
  fd_ = -1;
}

error_or<> log_file::open() {
  if (path_ == "-") {
    fd_ = STDOUT_FILENO;
    return {};
  }
  auto folder = fs::path(path_).parent_path();
  std::error_code error;
  // Whatever is in the folder, nobody else finds the log in a new one.
  if (!folder.empty() && !fs::exists(folder, error) && fs::create_directories(folder, error))
    if (!net::owned::directory(folder).set_mode(0700)) spdlog::warn("audit: cannot_restrict path={}", folder.string());
  fd_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (fd_ < 0) return log_file_failure("open", path_);
  struct stat found{};
  if (fstat(fd_, &found) != 0) return log_file_failure("read", path_);
  // One that was there may be open to others; a device or a pipe is what its owner made it.
  if (S_ISREG(found.st_mode) && (found.st_mode & 0077) != 0 && fchmod(fd_, 0600) != 0)
    return log_file_failure("restrict the permissions of", path_);
  size_ = static_cast<std::uint64_t>(found.st_size);
  return {};
}

error_or<> log_file::write(std::string_view lines, api::time_point now) {
  if (fd_ < 0)
    if (auto ok = open(); !ok) return ok;
  const auto most = static_cast<std::uint64_t>(keep_.megabytes) * 1024 * 1024;
  if (path_ != "-" && most > 0 && size_ > 0 && size_ + lines.size() > most)
    if (auto ok = put_aside(now); !ok) return ok;
  while (!lines.empty()) {
    auto written = ::write(fd_, lines.data(), lines.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return log_file_failure("write", path_);
    size_ += static_cast<std::uint64_t>(written);
    lines.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

error_or<> log_file::put_aside(api::time_point now) {
  auto folder = fs::path(path_).parent_path();
  auto old = folder / policies::audit::backup_name(fs::path(path_).filename().string(), now);
  close();
  if (rename(path_.c_str(), old.c_str()) != 0 && errno != ENOENT) return log_file_failure("rotate", path_);
  remove_outdated(now);
  return open();
}

void log_file::remove_outdated(api::time_point now) {
  auto folder = fs::path(path_).parent_path();
  if (folder.empty()) folder = ".";
  std::vector<std::string> there;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error))
    there.push_back(at->path().filename().string());
  if (error) spdlog::warn("audit: cannot_list path={} error=\"{}\"", folder.string(), error.message());
  for (auto& name : policies::audit::outdated(fs::path(path_).filename().string(), there, keep_, now))
    if (fs::remove(folder / name, error); error)
      spdlog::warn("audit: cannot_delete file={} error=\"{}\"", name, error.message());
}

void writer_state::write() {
  std::string error, lines;
  std::uint64_t together = 0;
  const auto written_before = written;
  auto flush = [&] {
    if (together == 0) return;
    auto ok = to->write(lines, from->now());
    if (ok)
      written += together;
    else
      from->failed(together), error = ok.error().message();
    lines.clear();
    together = 0;
  };
  for (auto& e : from->take()) {
    lines += policies::audit::log_line(e);
    ++together;
    if (lines.size() >= batch_max) flush();
  }
  flush();
  auto lost = from->lost();
  auto now = from->now();
  const health::reporter problems(*self);
  if (!error.empty())
    problems.raise(health::audit_log_unwritable, "audit log", "audit events are lost: " + error);
  else if (written > written_before)
    problems.clear_all(health::audit_log_unwritable);
  if (lost == told || now - told_at < silence) return;
  spdlog::error("audit: events_lost count={} why=\"{}\"", lost - told,
                error.empty() ? "events arrived faster than they could be written" : error);
  problems.record(health::audit_events_lost, "audit log", fmt::format("{} audit events were not written", lost));
  told = lost;
  told_at = now;
}

writer_actor::behavior_type writer(writer_state::self_pointer self, journal_ptr from, std::shared_ptr<line_sink> to) {
  auto& s = self->state;
  s.from = std::move(from);
  s.to = std::move(to);
  s.from->serve(self);
  self->set_exit_handler([=](caf::exit_msg& m) {
    self->state.from->serve({});
    self->state.write();
    self->quit(m.reason);
  });
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](flush_atom) { self->state.write(); },
  };
}

} // namespace troupe::actors::audit
