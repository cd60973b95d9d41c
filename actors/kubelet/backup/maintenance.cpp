#include "actors/kubelet/backup/cache.hpp"
#include "actors/kubelet/backup/job.hpp"
#include "actors/kubelet/backup/restic.hpp"

namespace troupe::actors::kubelet {

namespace {

void prune_repository(const backup_job& job, restic_runner restic, const job_volume& volume) {
  const text::command_line unlock{"unlock", "--no-cache"};
  if (volume.is_locked) restic.run(unlock, restic_reserve::none);
  text::command_line command{"prune"};
  if (!volume.repacks) command.add({"--max-repack-size=0"});
  // With restic's default of 5%, a change of 1% in scattered files rewrites a tenth of the repository.
  if (volume.has_spare_room) command.add({"--max-unused=30%"});
  try {
    const backup_cache cache(job.config.disk, volume.password);
    restic.use_cache(cache.path());
    restic.run(command);
  } catch (const disk_space_error&) {
    // Expired backups may be what fills this disk. This slower prune writes no local files.
    restic.run(unlock, restic_reserve::none);
    restic.run({"prune", "--no-cache", "--max-repack-size=0"}, restic_reserve::none);
  }
}

} // namespace

std::string check_repository(backup_job& job, const job_volume& volume) {
  job.channel->report_progress("checking the repository");
  restic_runner restic(job, 0, volume, job.create_scratch_beside(volume));
  const auto check_with_cache = [&] {
    const backup_cache cache(job.config.disk, volume.password);
    restic.use_cache(cache.path());
    const text::command_line command{"check", "--no-lock", "--quiet", "--with-cache"};
    if (restic_verification_result([&] { restic.run(command); }).empty()) return;
    cache.clear(); // The damage may be in the cache.
    restic.run(command);
  };
  return restic_verification_result([&] {
    try {
      check_with_cache();
    } catch (const disk_space_error&) {
      // Expired backups may be what fills this disk, and they are deleted only after a check.
      restic.run({"check", "--no-lock", "--quiet", "--no-cache"}, restic_reserve::none);
    }
  });
}

void prune_repositories(backup_job& job, const job_volumes& volumes) {
  job.channel->report_progress("deleting expired backups");
  for (std::size_t i = 0; i < volumes.size(); ++i) {
    if (volumes[i].is_skipped) continue;
    const auto scratch = job.create_scratch_directory(job.path_of(volumes[i]));
    prune_repository(job, restic_runner(job, i, volumes[i], scratch), volumes[i]);
  }
}

} // namespace troupe::actors::kubelet
