#include "actors/kubelet/volumes/volume_group.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/text/error.hpp"
#include <filesystem>
#include <spdlog/spdlog.h>
#include <stdexcept>

namespace troupe::actors::kubelet {

namespace {

/// The group gets read and write access, and new files in a directory inherit the group.
error_or<> give(const net::owned::file& file, std::int64_t group) {
  const auto mode = file.status().st_mode;
  const auto owned = file.set_owner(-1, group);
  const auto opened = file.set_mode((mode | 0660U | (S_ISDIR(mode) ? 02110U : 0U)) & 07777U);
  return owned ? opened : owned;
}

} // namespace

void give_to_group(const std::string& root, std::int64_t group, policies::node::group_change change,
                   const std::stop_token& stop) {
  using policies::node::group_change;
  if (change == group_change::none) return;
  const net::owned::directory volume(root);
  const auto top = volume.self();
  if (!top) throw std::runtime_error(top.error().message());
  constexpr mode_t needed = 02770;
  if (change == group_change::on_root_mismatch && top->status().st_gid == static_cast<gid_t>(group) &&
      (top->status().st_mode & needed) == needed)
    return;
  std::size_t failures = 0;
  std::string first_error;
  const auto apply = [&](const net::owned::file& file) {
    if (const auto done = give(file, group); !done && failures++ == 0) first_error = done.error().message();
  };
  const auto walked = volume.walk([&](const net::owned::entry& e) {
    apply(e.self);
    return !stop.stop_requested();
  });
  if (stop.stop_requested()) throw std::runtime_error("the pod has terminated");
  if (!walked) throw std::runtime_error(walked.error().message());
  apply(*top); // The root changes last, because its state says that the rest is done.
  // A share such as NFS with root_squash rejects the change, and can still be usable.
  if (failures > 0)
    spdlog::warn("kubelet: fs_group_not_applied volume={} files={} error={:?}", root, failures,
                 policies::outside_text::from_tenants(policies::secrecy::none, first_error)
                     .shown_to(policies::audience::node_log()));
}

void give_to_group(const std::string& root, const volume_use& use, const std::stop_token& stop,
                   std::chrono::seconds slow) {
  if (use.change == policies::node::group_change::none) return;
  const auto record = fmt::format("{}/fs-group/{}", use.directory, use.what.name);
  if (std::filesystem::exists(record)) return;
  if (!use.directory.empty()) std::filesystem::create_directories(use.directory);
  const auto started = std::chrono::steady_clock::now();
  give_to_group(root, use.group, use.change, stop);
  // The pod may have been deleted in the meantime.
  if (std::chrono::steady_clock::now() - started >= slow && std::filesystem::exists(use.directory))
    write_file(record, "", 0600);
}

} // namespace troupe::actors::kubelet
