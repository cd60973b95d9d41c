#include "actors/kubelet/pod/pod_files.hpp"
#include "net/process/fd.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/openat2.h>
#include <stdexcept>
#include <sys/syscall.h>
#include <unistd.h>

/// Files in volumes that variables of containers come from.
namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

constexpr std::size_t env_file_max = std::size_t{1024} * 1024; ///< of a container's variables the kernel takes less

std::optional<std::string> text_in_volume(const std::string& root, const std::string& path) {
  auto fail = [&](std::string_view why) -> std::runtime_error {
    return std::runtime_error(fmt::format("cannot read environment variable file \"{}\": {}", path, why));
  };
  const net::process::fd directory(::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return std::nullopt;
  open_how how{};
  how.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK; // A pipe of the pod's making must not hold anybody up.
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
  const net::process::fd file(
      static_cast<int>(::syscall(SYS_openat2, directory.number(), path.c_str(), &how, sizeof how)));
  if (!file && (errno == ENOENT || errno == ENOTDIR)) return std::nullopt;
  if (!file) throw fail(std::strerror(errno));
  std::string out(env_file_max + 1, '\0');
  std::size_t size = 0;
  ssize_t n = 0;
  while (size < out.size() && (n = ::read(file.number(), out.data() + size, out.size() - size)) > 0)
    size += static_cast<std::size_t>(n);
  if (n < 0) throw fail(std::strerror(errno));
  if (size > env_file_max) throw fail("it is larger than 1 MiB");
  out.resize(size);
  return out;
}

} // namespace

node::env_file_texts read_env_files(const env_file_places& places) {
  node::env_file_texts out;
  for (auto& [file, root] : places)
    out[file] = text_in_volume(root, file.path);
  return out;
}

} // namespace troupe::actors::kubelet
