#include "actors/kubelet/backup/job.hpp"
#include "actors/kubelet/backup/restic.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/project_quota.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include "net/owned/directory.hpp"
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/mount.h>

namespace troupe::actors::kubelet {

namespace {

/// Returns whether there is a directory to replace. A pod that waits for a missing directory is no obstacle.
task<bool> check_restore_target(const backup_job& job, const api::json::array& volumes) {
  const auto path = job.path_of(volumes.at(0));
  if (!std::filesystem::exists(path)) co_return false;
  if (!api::bool_at(volumes.at(0), {"overwrite"}) && !std::filesystem::is_empty(path))
    throw command_error("the volume has data; use --to NAME to restore into a new PVC, or --overwrite to replace it");
  const auto pods = co_await job.pods_using(volumes);
  if (!pods.empty())
    throw command_error(fmt::format("pod {} uses the volume; stop it first, for example by scaling its workload to 0",
                                    pods.front()->name()));
  co_return true;
}

/// Extracts the snapshot to `scratch`/data, and syncs it.
void extract_snapshot(const backup_job& job, const api::json::value& volume, const std::filesystem::path& scratch) {
  const auto needed = api::int_at(volume, {"bytes"}), capacity = api::int_at(volume, {"capacity"});
  const restic_runner restic(job.channel, 0, std::string(api::string_at(volume, {"password"})), scratch);
  // The backup's size includes holes.
  const bool sparse = restic.accepts({"restore", "--sparse"});
  require_free_space(scratch.parent_path(), sparse ? 0 : needed);
  const std::string data = scratch / "data";
  unwrap(net::owned::make_directories(data, 0700));
  limit_directory(data, 0); // Only new files join a quota. Its limit applies once the holes are back.
  // Another node wrote the snapshot, so the kernel must keep restic from following its links and opening its devices.
  constexpr unsigned long confined = MS_BIND | MS_REMOUNT | MS_NOSYMFOLLOW | MS_NODEV | MS_NOSUID | MS_NOEXEC;
  const net::process::fd disk(::open(scratch.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!disk || ::mount(scratch.c_str(), scratch.c_str(), nullptr, MS_BIND, nullptr) != 0 ||
      ::mount(nullptr, scratch.c_str(), nullptr, confined, nullptr) != 0)
    throw command_error(fmt::format("mount {}: {}", scratch.string(), std::strerror(errno)));
  job.channel->report("progress", fmt::format("restoring {} MiB", needed >> 20));
  text::command_line command{"restore", "--no-lock", "--verify", "--target=."};
  if (sparse) command.add({"--sparse"});
  command.add({api::string_at(volume, {"snapshot"})});
  restic.run(command, reserved_disk_bytes(scratch));
  unwrap(net::owned::directory(scratch.parent_path()).unmount(scratch.filename().string()));
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(data)))
    throw command_error("the snapshot does not contain a volume");
  if (!sparse) punch_zero_blocks(data);
  require_free_space(scratch.parent_path(), 0);
  limit_directory(data, capacity);
  if (::syncfs(disk.number()) != 0) throw command_error(fmt::format("sync {}: {}", data, std::strerror(errno)));
}

} // namespace

task<> restore_volume(backup_job& job, api::json::array volumes) {
  co_await check_restore_target(job, volumes);
  const auto path = job.path_of(volumes.at(0));
  prepare_volume_home(job.config.home, api::string_at(volumes.at(0), {"handle"}));
  const auto scratch = job.create_scratch_directory(path);
  extract_snapshot(job, volumes.at(0), scratch);
  const bool replaces = co_await check_restore_target(job, volumes);
  job.channel->throw_if_canceled();
  install_volume(scratch + "/data", path, api::string_at(volumes.at(0), {"volume"}), replaces);
}

} // namespace troupe::actors::kubelet
