#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/images/layer_stack.hpp"
#include "actors/runtime/interface/files.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mount.h>
#include <sys/stat.h>

namespace troupe::actors::runtime {

namespace {

/// A file or directory of an image, as a mount of its own: what the image's links say does not count outside of it.
backend::outcome pin_below(const std::string& root, const std::string& path, const std::string& at) {
  auto found = files::open_in_root(root, path, O_PATH | O_CLOEXEC);
  struct stat s{};
  if (!found || ::fstat(found.number(), &s) != 0)
    return tl::unexpected(fmt::format("subPath \"{}\" does not exist in the image volume", path));
  auto made = S_ISDIR(s.st_mode) ? files::make_directories(at) : files::write(at, "");
  if (!made) return made;
  auto from = fmt::format("/proc/self/fd/{}", found.number());
  if (::mount(from.c_str(), at.c_str(), nullptr, MS_BIND, nullptr) != 0) return files::failure("mount " + path);
  return {};
}

} // namespace

backend::outcome machine::mount_layers(const stored_image& image, const std::string& at) {
  if (auto made = files::make_directories(at); !made) return made;
  auto lowers = stack_layers(images_.layers(), image.layers, at + ".implied");
  if (!lowers) return tl::unexpected(lowers.error());
  return mount_overlay({.base = images_.layer_root(), .lowers = *lowers, .upper = {}, .work = {}, .target = at});
}

backend::outcome machine::mount_image_volumes(container_record& c) {
  auto directory = where_.container(c.status.id) + "/images";
  std::size_t number = 0;
  for (auto& m : c.status.config.mounts) {
    if (m.image.empty()) continue;
    auto image = images_.find(m.image);
    if (!image) return tl::unexpected(fmt::format("image \"{}\": not found", m.image));
    m.host_path = fmt::format("{}/{}", directory, number++);
    if (auto done = mount_layers(*image, m.host_path); !done) return done;
    if (m.image_path.empty()) continue;
    auto root = m.host_path;
    m.host_path += ".part";
    if (auto done = pin_below(root, m.image_path, m.host_path); !done) return done;
  }
  return {};
}

} // namespace troupe::actors::runtime
