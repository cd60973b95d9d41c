#include "actors/kubelet/volumes/volume_group.hpp"
#include "net/owned/directory.hpp"
#include <stdexcept>

namespace troupe::actors::kubelet {

namespace {

/// The group gets read and write access, and new files in a directory inherit the group.
void give(const net::owned::file& file, std::int64_t group) {
  const auto mode = file.status().st_mode;
  if (S_ISLNK(mode)) return;
  auto done = file.set_owner(-1, group);
  if (done) done = file.set_mode((mode | 0660U | (S_ISDIR(mode) ? 02110U : 0U)) & 07777U);
  if (!done) throw std::runtime_error(done.error());
}

} // namespace

void give_to_group(const std::string& root, std::int64_t group, policies::node::group_change change) {
  using policies::node::group_change;
  if (change == group_change::none) return;
  const net::owned::directory volume(root);
  const auto top = volume.self();
  if (!top) throw std::runtime_error(top.error());
  constexpr mode_t needed = 02770;
  if (change == group_change::on_root_mismatch && top->status().st_gid == static_cast<gid_t>(group) &&
      (top->status().st_mode & needed) == needed)
    return;
  const auto walked = volume.walk([&](const net::owned::entry& e) {
    give(e.self, group);
    return true;
  });
  if (!walked) throw std::runtime_error(walked.error());
  give(*top, group); // The root changes last, because its state says that the rest is done.
}

} // namespace troupe::actors::kubelet
