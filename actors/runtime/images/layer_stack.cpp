#include "actors/runtime/images/layer_stack.hpp"
#include "actors/runtime/embedded/root_path.hpp"
#include "actors/runtime/images/layer_store.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <future>
#include <linux/limits.h>
#include <map>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>

namespace troupe::actors::runtime {

using net::process::fd;

namespace {

struct stacked_layer {
  std::string root; ///< Free of symbolic links.
  implied_directories implied;
};
using stacked_layers = std::vector<stacked_layer>; ///< Lowest first.

/// The topmost layer that has the directory; none if a file, a whiteout or an opaque directory hides it.
std::optional<std::size_t> top_layer_of(const stacked_layers& layers, const std::filesystem::path& directory) {
  for (auto i = layers.size(); i-- > 0;) {
    std::filesystem::path at = layers[i].root;
    bool opaque = false, present = true;
    for (auto& component : directory) {
      at /= component;
      struct stat s{};
      present = ::lstat(at.c_str(), &s) == 0;
      if (!present) break;
      if (!S_ISDIR(s.st_mode)) return std::nullopt;
      opaque = opaque || ::lgetxattr(at.c_str(), opaque_attribute(), nullptr, 0) > 0;
    }
    if (present) return i;
    if (opaque) break;
  }
  return std::nullopt;
}

/// The directory from which an implied one of layer `above` inherits; empty if there is none. This is containerd's
/// rule: the nearest lower layer that has the path decides, and links resolve within that layer.
std::string inherited_from(const stacked_layers& layers, std::size_t above, std::string path) {
  std::string out;
  for (auto i = above; i-- > 0;) {
    auto found = resolve_in_root(layers[i].root, path);
    if (!found) continue;
    std::error_code ignored;
    if (!std::filesystem::is_directory(layers[i].root + *found, ignored)) break;
    out = layers[i].root + *found;
    path = found->substr(1);
    if (!layers[i].implied.contains(path)) break;
  }
  return out;
}

/// For each directory of the extra layer, the one whose metadata it gets.
std::map<std::string, std::string> inherited_directories(const stacked_layers& layers) {
  implied_directories candidates;
  for (std::size_t i = 1; i < layers.size(); ++i)
    candidates.insert(layers[i].implied.begin(), layers[i].implied.end());
  std::map<std::string, std::string> out;
  for (auto& path : candidates) {
    auto top = top_layer_of(layers, path);
    if (!top || !layers[*top].implied.contains(path)) continue;
    auto source = inherited_from(layers, *top, path);
    if (source.empty()) continue;
    out.emplace(path, std::move(source));
    // The parents come along and must look unchanged. Those that inherit are in the map already: they sort first.
    for (auto up = std::filesystem::path(path).parent_path(); !up.empty() && !out.contains(up); up = up.parent_path())
      out.emplace(up, layers[top_layer_of(layers, up).value_or(*top)].root + "/" + up.native());
  }
  return out;
}

error_or<> copy_directory_metadata(const std::string& source, const std::string& target) {
  constexpr int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
  const fd from(::open(source.c_str(), flags)), to(::open(target.c_str(), flags));
  struct stat s{};
  if (!from || !to || ::fstat(from.number(), &s) != 0 || ::fchown(to.number(), s.st_uid, s.st_gid) != 0 ||
      ::fchmod(to.number(), s.st_mode & 07777) != 0)
    return files::errno_failure("copy the owner and mode of " + source);
  std::vector<char> keys(XATTR_LIST_MAX), value(XATTR_SIZE_MAX);
  const auto length = ::flistxattr(from.number(), keys.data(), keys.size());
  for (auto* key = keys.data(); key < keys.data() + std::max<ssize_t>(length, 0); key += std::strlen(key) + 1) {
    if (is_reserved_attribute(key)) continue;
    const auto size = ::fgetxattr(from.number(), key, value.data(), value.size());
    if (size >= 0 && ::fsetxattr(to.number(), key, value.data(), static_cast<std::size_t>(size), 0) != 0 &&
        errno != ENOTSUP)
      return files::errno_failure(fmt::format("copy attribute {} of {}", key, source));
  }
  const timespec times[] = {s.st_atim, s.st_mtim};
  if (::futimens(to.number(), times) != 0) return files::errno_failure("copy the times of " + source);
  return {};
}

std::string overlay_escaped(std::string_view path) { return text::escape_characters(path, ",:\\"); }

/// Passes the layers one by one, which Linux supports since 6.8.
error_or<> mount_deep_overlay(const overlay_mount& o) {
  const fd context(::fsopen("overlay", FSOPEN_CLOEXEC));
  auto set = [&](const char* key, const std::string& value) {
    return ::fsconfig(context.number(), FSCONFIG_SET_STRING, key, value.c_str(), 0) == 0;
  };
  if (!set("source", "overlay") || !std::ranges::all_of(o.lowers, [&](auto& path) { return set("lowerdir+", path); }))
    return files::errno_failure(
        fmt::format("the image has more layers ({}) than this kernel can mount", o.lowers.size()));
  if (net::process::in_user_namespace()) ::fsconfig(context.number(), FSCONFIG_SET_FLAG, "userxattr", nullptr, 0);
  const bool writable = !o.upper.empty();
  if ((writable && !(set("upperdir", overlay_escaped(o.upper)) && set("workdir", overlay_escaped(o.work)))) ||
      ::fsconfig(context.number(), FSCONFIG_CMD_CREATE, nullptr, nullptr, 0) != 0)
    return files::errno_failure("create the overlay for " + o.target);
  constexpr unsigned inert = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOEXEC | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV;
  const fd tree(::fsmount(context.number(), FSMOUNT_CLOEXEC, writable ? 0 : inert));
  if (!tree || ::move_mount(tree.number(), "", AT_FDCWD, o.target.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0)
    return files::errno_failure("mount the overlay at " + o.target);
  return {};
}

error_or<> mount_overlay_here(const overlay_mount& o) {
  std::string options;
  for (auto& path : o.lowers)
    options += (options.empty() ? "lowerdir=" : ":") + overlay_escaped(path);
  if (!o.upper.empty())
    options += fmt::format(",upperdir={},workdir={}", overlay_escaped(o.upper), overlay_escaped(o.work));
  if (net::process::in_user_namespace()) options += ",userxattr";
  // mount(2) silently cuts the options after one page.
  if (std::ssize(options) >= ::sysconf(_SC_PAGESIZE)) return mount_deep_overlay(o);
  const unsigned long flags = o.upper.empty() ? MS_RDONLY | MS_NOEXEC | MS_NOSUID | MS_NODEV : 0;
  if (::mount("overlay", o.target.c_str(), "overlay", flags, options.c_str()) != 0)
    return files::errno_failure("mount the overlay at " + o.target);
  return {};
}

} // namespace

error_or<std::vector<std::string>> stack_layers(const layer_store& store, const std::vector<std::string>& diff_ids,
                                                const std::string& scratch) {
  std::error_code error;
  const auto base = std::filesystem::canonical(store.root(), error);
  if (error) return failure(fmt::format("open {}: {}", store.root(), error.message()));
  stacked_layers layers;
  for (auto& id : diff_ids)
    layers.push_back({base / layer_store::name_of(id), store.implied_in(id)});
  std::vector<std::string> out;
  const auto inherited = inherited_directories(layers);
  if (!inherited.empty() || diff_ids.empty()) {
    if (auto done = files::make_directories(scratch); !done) return tl::unexpected(done.error());
    out.push_back(scratch);
  }
  for (auto& [path, source] : inherited)
    if (::mkdir(fmt::format("{}/{}", scratch, path).c_str(), 0700) != 0)
      return files::errno_failure("create directory " + path);
  for (auto& [path, source] : inherited)
    if (auto done = copy_directory_metadata(source, fmt::format("{}/{}", scratch, path)); !done)
      return tl::unexpected(done.error());
  // The kernel rejects a repeated directory. The topmost use of a layer covers all that its lower uses provide.
  for (auto id = diff_ids.rbegin(); id != diff_ids.rend(); ++id)
    if (auto name = layer_store::name_of(*id); std::ranges::find(out, name) == out.end()) out.push_back(name);
  return out;
}

error_or<> mount_overlay(overlay_mount overlay) {
  if (overlay.upper.empty() && overlay.lowers.size() < 2) { // The kernel needs two directories.
    if (auto done = files::make_directories(overlay.base + "/empty"); !done) return done;
    overlay.lowers.emplace_back("empty");
  }
  const auto mount_in_base = [&]() -> error_or<> { // Only this thread changes its working directory.
    if (::unshare(CLONE_FS) != 0 || ::chdir(overlay.base.c_str()) != 0)
      return files::errno_failure("enter " + overlay.base);
    return mount_overlay_here(overlay);
  };
  return std::async(std::launch::async, mount_in_base).get();
}

} // namespace troupe::actors::runtime
