#include "actors/backup/whole_file.hpp"
#include "storage/files/replace.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

namespace troupe::actors::backup {

namespace {

tl::unexpected<error> file_error(std::string_view action, const std::string& path) {
  return failure(fmt::format("{} {}: {}", action, path, std::strerror(errno)));
}

} // namespace

error_or<whole_file> whole_file::create(const std::string& path) {
  whole_file out(path);
  // In a shared directory, another user may have prepared a link or a readable file with this name.
  ::unlink(out.part().c_str());
  out.fd_.reset(::open(out.part().c_str(), O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0600));
  if (!out.fd_) return file_error("create", out.part());
  return out;
}

whole_file::~whole_file() {
  if (fd_) ::unlink(part().c_str());
}

error_or<> whole_file::write(std::string_view bytes) {
  while (!bytes.empty()) {
    auto n = ::write(fd_.number(), bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return file_error("write", part());
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
  return {};
}

error_or<> whole_file::sync() {
  if (::fsync(fd_.number()) != 0) return file_error("sync", part());
  return {};
}

error_or<> whole_file::publish() {
  const auto committed = storage::files::commit(part(), path_, storage::files::durability::power_failure);
  if (committed) fd_.reset();
  return storage::files::with_message(committed);
}

error_or<storage::backup::reader::source> read_from(const std::string& path) {
  const auto file = std::make_shared<net::process::fd>(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!*file) return file_error("open", path);
  return [file, path](char* to, std::size_t max) -> error_or<std::size_t> {
    auto n = ::read(file->number(), to, max);
    if (n < 0) return file_error("read", path);
    return static_cast<std::size_t>(n);
  };
}

} // namespace troupe::actors::backup
