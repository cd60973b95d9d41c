#include "actors/runtime/embedded/user_map.hpp"
#include "actors/runtime/images/layer_stack.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/netlink/namespace.hpp"
#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

using net::process::fd;

namespace {

/// Returns a detached, ID-mapped copy of the mount at `path`. A remount in a user namespace may not clear other flags,
/// but runc's read-only remount does, so a `read_only` copy has none of them.
error_or<fd> mapped_copy(const std::string& path, const std::string& users, bool alone, bool read_only = false) {
  fd tree(::open_tree(AT_FDCWD, path.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
  if (!tree) return files::errno_failure("copy the mount of " + path);
  const fd whose(::open(users.c_str(), O_RDONLY | O_CLOEXEC));
  if (!whose) return files::errno_failure("open " + users);
  mount_attr wanted{};
  wanted.attr_set = MOUNT_ATTR_IDMAP;
  wanted.userns_fd = static_cast<std::uint64_t>(whose.number());
  if (alone) wanted.propagation = MS_PRIVATE;
  if (read_only) wanted.attr_clr = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC;
  if (::mount_setattr(tree.number(), "", AT_EMPTY_PATH | AT_RECURSIVE, &wanted, sizeof wanted) != 0)
    return files::errno_failure(fmt::format("the file system of {} does not support ID-mapped mounts", path));
  return tree;
}

error_or<> mount_mapped(const std::string& from, const std::string& to, const std::string& users, bool alone = true,
                        bool read_only = false) {
  auto tree = mapped_copy(from, users, alone, read_only);
  if (!tree) return tl::unexpected(tree.error());
  if (::move_mount(tree->number(), "", AT_FDCWD, to.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0)
    return files::errno_failure("mount " + to);
  return {};
}

error_or<> give_to_user(const net::owned::directory& directory, std::int64_t user) {
  return directory.self().and_then([&](const net::owned::file& found) { return found.set_owner(user, user); });
}

} // namespace

bool can_map_users(const std::string& directory, const std::string& scratch) {
  constexpr std::int64_t any_user = 65536;
  if (!net::netlink::make_namespaces({.user = scratch, .first_user = any_user})) return false;
  const bool can = mapped_copy(directory, scratch, true).has_value();
  (void)net::netlink::unpin(scratch);
  return can;
}

error_or<> let_through(const std::string& run, const std::string& containers, const std::string& container,
                       std::int64_t first_user) {
  const net::owned::directory all(containers);
  for (auto& name : files::names(containers)) // Earlier versions left them open, as the way there was closed.
    if (auto found = all.open(name))
      if (auto done = found->set_mode(0700); !done) return done;
  if (auto done = give_to_user(all.below(container), first_user); !done) return done;
  return all.set_mode(0711).and_then([&] { return net::owned::directory(run).set_mode(0711); });
}

error_or<> mount_mapped_root(const mapped_root& r) {
  if (auto done = give_to_user(net::owned::directory(r.upper), r.first_user); !done) return done;
  overlay_mount overlay{.base = r.scratch, .lowers = {}, .upper = r.upper, .work = r.work, .target = r.root};
  auto mount_all = [&]() -> error_or<> {
    for (std::size_t i = 0; i < r.layers.size(); ++i) {
      auto name = std::to_string(i);
      if (auto done = files::make_directories(r.scratch + "/" + name); !done) return done;
      if (auto done = mount_mapped(r.layers[i], r.scratch + "/" + name, r.users); !done) return done;
      overlay.lowers.push_back(name);
    }
    return mount_overlay(overlay);
  };
  auto out = mount_all();
  const net::owned::directory scratch(r.scratch);
  (void)scratch.unmount_content(); // The overlay has copies of its own.
  (void)scratch.remove_self();
  return out;
}

error_or<> map_mounts(std::vector<oci::mount_point>& mounts, const std::string& directory, const std::string& users) {
  if (auto done = files::make_directories(directory, 0711); !done) return done;
  for (std::size_t i = 0; i < mounts.size(); ++i) {
    auto& m = mounts[i];
    auto to = fmt::format("{}/{}", directory, i);
    struct stat s{};
    if (::stat(m.host_path.c_str(), &s) != 0) return files::errno_failure("stat " + m.host_path);
    auto made = S_ISDIR(s.st_mode) ? files::make_directories(to) : files::write(to, "");
    if (!made) return made;
    if (auto done = mount_mapped(m.host_path, to, users, m.spread == oci::propagation::none, m.read_only); !done)
      return done;
    m.host_path = to;
  }
  return {};
}

} // namespace troupe::actors::runtime
