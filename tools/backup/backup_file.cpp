#include "tools/backup/backup_file.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

namespace troupe::tools::backup {

namespace {

tl::unexpected<std::string> failed(std::string_view doing, const std::string& path) {
  return tl::make_unexpected(fmt::format("{} {}: {}", doing, path, std::strerror(errno)));
}

} // namespace

tl::expected<whole_file, std::string> whole_file::create(const std::string& path) {
  whole_file out(path);
  out.fd_.reset(::open(out.part().c_str(), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600)); // It holds secrets.
  if (!out.fd_) return failed("create", out.part());
  return out;
}

whole_file::~whole_file() {
  if (fd_) ::unlink(part().c_str());
}

tl::expected<void, std::string> whole_file::write(std::string_view bytes) {
  while (!bytes.empty()) {
    auto n = ::write(fd_.number(), bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return failed("write", part());
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
  return {};
}

tl::expected<void, std::string> whole_file::sync() {
  if (::fsync(fd_.number()) != 0) return failed("sync", part());
  return {};
}

tl::expected<void, std::string> whole_file::publish() {
  if (::rename(part().c_str(), path_.c_str()) != 0) return failed("rename to", path_);
  fd_.reset();
  auto parent = std::filesystem::path(path_).parent_path().string();
  const net::process::fd directory(::open(parent.empty() ? "." : parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory || ::fsync(directory.number()) != 0) return failed("sync the directory of", path_);
  return {};
}

tl::expected<storage::backup::reader::source, std::string> read_from(const std::string& path) {
  const auto file = std::make_shared<net::process::fd>(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!*file) return failed("open", path);
  return [file, path](char* to, std::size_t max) -> tl::expected<std::size_t, std::string> {
    auto n = ::read(file->number(), to, max);
    if (n < 0) return failed("read", path);
    return static_cast<std::size_t>(n);
  };
}

tl::expected<storage::backup::summary, std::string>
verify(const std::string& path, const std::function<void(const storage::backup::entry&)>& look) {
  auto source = read_from(path);
  if (!source) return tl::unexpected(source.error());
  storage::backup::reader from(std::move(*source));
  auto failed = [&](const storage::backup::error& e) {
    return tl::make_unexpected(fmt::format("{}: {}", path, e.text()));
  };
  if (auto head = from.open(); !head) return failed(head.error());
  key_progress line("checked");
  for (;;) {
    auto e = from.next();
    if (!e) return failed(e.error());
    if (!*e) return from.found();
    line.one_more();
    if (look) look(**e);
  }
}

} // namespace troupe::tools::backup
