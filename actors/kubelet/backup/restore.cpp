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
task<bool> check_restore_target(const backup_job& job, const job_volume& volume) {
  const auto path = job.path_of(volume);
  if (!std::filesystem::exists(path)) co_return false;
  if (!volume.overwrites && !std::filesystem::is_empty(path))
    throw command_error("the volume has data; use --to NAME to restore into a new PVC, or --overwrite to replace it");
  const job_volumes volumes{volume};
  const auto pods = co_await job.pods_using(volumes);
  if (!pods.empty())
    throw command_error(fmt::format("pod {} uses the volume; stop it first, for example by scaling its workload to 0",
                                    pods.front()->name()));
  co_return true;
}

/// restic allocates a whole file at once, so the checks during a restore can come too late.
void require_space_for_snapshot(const backup_job& job, const restic_runner& restic, const job_volume& volume,
                                const std::string& directory, bool sparse) {
  try {
    job.config.disk.require_free_space(directory, volume.bytes);
  } catch (const disk_space_error&) {
    if (!sparse) throw;
    // The backup's size includes holes. The size of its unique data is a lower bound.
    const auto sizes = restic.run({"stats", "--no-lock", "--mode=raw-data", volume.snapshot});
    job.config.disk.require_free_space(directory, sizes.unique_bytes);
  }
}

/// Extracts the snapshot to `scratch`/data, and verifies it. Returns whether restic has restored the holes.
bool extract_snapshot(const backup_job& job, const job_volume& volume, const std::filesystem::path& scratch) {
  const restic_runner restic(job, 0, volume, scratch);
  const bool sparse = restic.accepts({"restore", "--sparse"});
  require_space_for_snapshot(job, restic, volume, scratch.parent_path(), sparse);
  // Another node wrote the snapshot, so the kernel must keep restic from following its links and opening its devices.
  constexpr unsigned long confined = MS_BIND | MS_REMOUNT | MS_NOSYMFOLLOW | MS_NODEV | MS_NOSUID | MS_NOEXEC;
  if (::mount(scratch.c_str(), scratch.c_str(), nullptr, MS_BIND, nullptr) != 0 ||
      ::mount(nullptr, scratch.c_str(), nullptr, confined, nullptr) != 0)
    throw command_error(fmt::format("mount {}: {}", scratch.string(), std::strerror(errno)));
  job.channel->report_progress(fmt::format("restoring {} MiB", volume.bytes >> 20));
  text::command_line command{"restore", "--no-lock", "--verify", "--target=."};
  if (sparse) command.add({"--sparse"});
  command.add({volume.snapshot});
  restic.run(command, restic_reserve::volume);
  unwrap(net::owned::directory(scratch.parent_path()).unmount(scratch.filename().string()));
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(scratch / "data")))
    throw restic_failure("the snapshot does not contain a volume");
  return sparse;
}

/// Creates the volume in `scratch`/data, with its quota, and syncs it.
void stage_restored_volume(const backup_job& job, const job_volume& volume, const std::filesystem::path& scratch) {
  const std::string data = scratch / "data";
  unwrap(net::owned::make_directories(data, 0700));
  limit_directory(data, 0); // Only new files join a quota. Its limit applies once the holes are back.
  const net::process::fd disk(::open(scratch.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!disk) throw command_error(fmt::format("open {}: {}", scratch.string(), std::strerror(errno)));
  const bool sparse = extract_snapshot(job, volume, scratch);
  if (!sparse) punch_zero_blocks(data);
  job.config.disk.require_free_space(scratch.parent_path());
  limit_directory(data, volume.target.capacity);
  if (::syncfs(disk.number()) != 0) throw command_error(fmt::format("sync {}: {}", data, std::strerror(errno)));
}

} // namespace

task<bool> restore_volume(backup_job& job, job_volume volume) {
  const bool has_directory = co_await check_restore_target(job, volume);
  const auto path = job.path_of(volume);
  const auto scratch = job.create_scratch_beside(volume);
  try {
    stage_restored_volume(job, volume, scratch);
  } catch (const disk_space_error& error) {
    if (!has_directory || !volume.overwrites) throw;
    throw disk_space_error(fmt::format("{}; the current data stays until the restored copy is complete, so delete the "
                                       "files in {} first if you no longer need them",
                                       error.what(), path));
  }
  const bool replaces = co_await check_restore_target(job, volume);
  job.channel->throw_if_canceled();
  const bool has_stale_mount = is_volume_mounted(volume.target.volume);
  install_volume(scratch + "/data", path, volume.target.volume, replaces);
  co_return has_stale_mount;
}

std::string drill_restore(backup_job& job, const job_volume& volume) {
  const auto scratch = job.create_scratch_beside(volume);
  return restic_verification_result([&] { extract_snapshot(job, volume, scratch); });
}

} // namespace troupe::actors::kubelet
