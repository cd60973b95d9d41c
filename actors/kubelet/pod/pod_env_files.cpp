#include "actors/kubelet/pod/pod_files.hpp"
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

constexpr std::size_t env_file_max = 1024 * 1024; ///< of a container's variables the kernel takes less

std::optional<std::string> text_in_volume(const std::string& root, const std::string& path) {
  auto fail = [&](std::string_view why) -> std::runtime_error {
    return std::runtime_error(fmt::format("cannot read environment variable file \"{}\": {}", path, why));
  };
  const int directory = ::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return std::nullopt;
  open_how how{};
  how.flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK; // A pipe of the pod's making must not hold anybody up.
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
  const int fd = static_cast<int>(::syscall(SYS_openat2, directory, path.c_str(), &how, sizeof how));
  const int problem = errno;
  ::close(directory);
  if (fd < 0) {
    if (problem == ENOENT || problem == ENOTDIR) return std::nullopt;
    throw fail(std::strerror(problem));
  }
  std::string out(env_file_max + 1, '\0');
  std::size_t size = 0;
  ssize_t n = 0;
  while (size < out.size() && (n = ::read(fd, out.data() + size, out.size() - size)) > 0)
    size += static_cast<std::size_t>(n);
  const int broken = n < 0 ? errno : 0;
  ::close(fd);
  if (broken != 0) throw fail(std::strerror(broken));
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
