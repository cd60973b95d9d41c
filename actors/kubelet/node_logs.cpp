#include "actors/kubelet/disk.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/text/directory_index.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fcntl.h>
#include <fmt/format.h>
#include <fstream>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace {

constexpr const char* plain_text = "text/plain; charset=utf-8";

/// O_PATH opens a device or a FIFO without side effects.
net::process::fd open_beneath(const std::string& root, const std::string& path) {
  const net::process::fd base(::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS;
  return net::process::fd(static_cast<int>(::syscall(SYS_openat2, base.number(), path.c_str(), &how, sizeof how)));
}

node_log_page index_of(const std::string& directory) {
  auto names = runtime::files::names(directory);
  for (auto& name : names)
    if (struct stat status{};
        ::lstat(fmt::format("{}/{}", directory, name).c_str(), &status) == 0 && S_ISDIR(status.st_mode))
      name += '/';
  return {200, "text/html; charset=utf-8", text::directory_index(names)};
}

node_log_page end_of(const std::string& file, std::size_t size, std::size_t bytes_max) {
  std::ifstream in(file, std::ios::binary);
  if (!in) return {403, plain_text, "403 Forbidden\n"};
  const auto wanted = std::min(size, bytes_max);
  auto body = wanted < size ? fmt::format("[the first {} bytes are omitted]\n", size - wanted) : std::string();
  const auto start = body.size();
  body.resize(start + wanted);
  in.seekg(static_cast<std::streamoff>(size - wanted)).read(body.data() + start, static_cast<std::streamsize>(wanted));
  body.resize(start + static_cast<std::size_t>(in.gcount()));
  return {200, plain_text, std::move(body)};
}

} // namespace

node_log_page read_node_log(const std::string& root, std::string_view path, std::size_t bytes_max) {
  const auto decoded = text::percent_decode(path);
  if (!decoded || decoded->find('\0') != std::string::npos) return {400, plain_text, "invalid URL path\n"};
  const auto file = open_beneath(root, "./" + *decoded);
  if (struct stat status{}; file && ::fstat(file.number(), &status) == 0) {
    const auto opened = fmt::format("/proc/self/fd/{}", file.number());
    if (S_ISDIR(status.st_mode)) return index_of(opened);
    if (S_ISREG(status.st_mode)) return end_of(opened, static_cast<std::size_t>(status.st_size), bytes_max);
  }
  return {404, plain_text, "404 page not found\n"};
}

} // namespace troupe::actors::kubelet
