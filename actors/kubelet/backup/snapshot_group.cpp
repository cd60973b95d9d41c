#include "actors/kubelet/backup/snapshot_group.hpp"
#include "actors/kubelet/backup/cache.hpp"
#include "actors/kubelet/backup/capture.hpp"
#include "actors/kubelet/backup/restic.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/mounts.hpp"
#include "policies/framework/health/problems/volume_backup_data_lost.hpp"
#include "policies/text/strings.hpp"
#include <absl/time/time.h>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

/// A backup does not upload data that the index lists, so a lost file would also ruin all later backups. Returns a
/// warning if files were lost.
std::string repair_repository(const backup_job& job, const restic_runner& restic, const job_volume& volume) {
  text::command_line command{"repair", "index"};
  if (!restic.accepts(command)) command = {"rebuild-index"};
  if (!restic.run(command.add({"--no-cache"}), restic_reserve::none).found_damage) return {};
  std::string warning = "files in the destination were deleted or truncated, so earlier backups may be unusable";
  job.problems().record(health::volume_backup_data_lost,
                        fmt::format("persistentvolumeclaims/{}/{}", volume.target.ns, volume.target.claim), warning);
  return warning;
}

policies::cluster::volume_origin origin_of_volume(const backup_job& job, const std::string& path) {
  struct statx status{};
  net::owned::require_call(::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME | STATX_CTIME, &status) == 0, "stat", path);
  const auto created = (status.stx_mask & STATX_BTIME) != 0 ? status.stx_btime : status.stx_ctime;
  const auto now = job.config.node->env->now().time_since_epoch();
  return {.mount_path_length = std::ssize(net::owned::mount_of(std::filesystem::canonical(path)).mount_point),
          .created = (created.tv_sec * 1'000'000) + (created.tv_nsec / 1'000),
          .seen = std::chrono::duration_cast<std::chrono::microseconds>(now).count()};
}

/// A power failure can keep a write and lose its timestamps, so the first backup after a boot reads all files.
std::string tag_of_this_boot() {
  const auto id = runtime::files::read("/proc/sys/kernel/random/boot_id");
  if (!id) throw command_error("cannot read /proc/sys/kernel/random/boot_id; mount /proc");
  return fmt::format("boot:{}", text::trim(*id));
}

std::string scratch_beside_existing(backup_job& job, const job_volume& volume) {
  const auto path = job.path_of(volume);
  if (!std::filesystem::exists(path)) throw command_error(path + " does not exist; run 'troupe backup restore --all'");
  return job.create_scratch_directory(path);
}

} // namespace

struct snapshot_group::member {
  member(const backup_job& job, std::size_t number, const job_volume& volume, const std::string& scratch)
      : path(job.path_of(volume)), cache(job.config.disk, volume.password), restic(job, number, volume, scratch),
        files(restic.connect()), origin(origin_of_volume(job, path)) {}

  std::string path;
  backup_cache cache;
  restic_runner restic;
  std::unique_ptr<storage::restic::backend> files;
  policies::cluster::volume_origin origin;
  std::string warning;
  std::unique_ptr<storage::restic::repository> repository;
  std::unique_ptr<volume_capture> capture;
};

snapshot_group::snapshot_group(backup_job& job, const job_volumes& volumes)
    : job_(job), memory_bytes_(copy_memory_bytes(*job.config.node->env)),
      scratch_(scratch_beside_existing(job, volumes.at(0))),
      table_(scratch_ + "/table", memory_bytes_, std::bind_front(&snapshot_group::has_room, this, scratch_)),
      staging_(scratch_ + "/chunks", memory_bytes_, std::bind_front(&snapshot_group::may_hold, this)),
      kept_free_bytes_(static_cast<std::int64_t>(std::filesystem::space(scratch_).available / 2)) {
  for (const auto& volume : volumes)
    add_member(volume);
  require_room_in_destination(volumes);
}

snapshot_group::~snapshot_group() = default;

void snapshot_group::add_member(const job_volume& volume) {
  const auto number = members_.size();
  const auto scratch = number == 0 ? scratch_ : scratch_beside_existing(job_, volume);
  auto& added = *members_.emplace_back(std::make_unique<member>(job_, number, volume, scratch));
  if (volume.creates_repository) added.restic.run({"init", "--no-cache"}, restic_reserve::none);
  if (volume.is_locked) added.restic.run({"unlock", "--no-cache"}, restic_reserve::none); // Only stale locks
  if (volume.repairs_index) added.warning = repair_repository(job_, added.restic, volume);
  const auto table = table_.section(fmt::format("{}/", number));
  const auto cache = added.cache.path();
  try {
    added.repository = std::make_unique<storage::restic::repository>(
        *added.files, table.section("b"),
        storage::restic::repository_options{volume.password, cache,
                                            std::bind_front(&snapshot_group::has_room, this, cache)});
  } catch (const storage::restic::damaged_repository& error) {
    throw restic_failure(error.what());
  }
  added.capture = std::make_unique<volume_capture>(
      *added.repository, staging_, table.section("v"),
      capture_options{.volume = added.path,
                      .clone_directory = scratch,
                      .tag = tag_of_this_boot(),
                      .memory_bytes = memory_bytes_,
                      .on_progress = std::bind_front(&snapshot_group::note_progress, this),
                      .may_clone = std::bind_front(&snapshot_group::reserve_for_clone, this, scratch)});
}

bool snapshot_group::has_room(const std::string& directory, std::int64_t bytes) const try {
  job_.config.disk.require_free_space(directory, bytes);
  return true;
} catch (const disk_space_error&) {
  return false;
}

/// The pods need free space too, so staged chunks and clones take at most half of it.
bool snapshot_group::may_hold(std::int64_t bytes) const {
  bytes += cloned_bytes_;
  return has_room(scratch_, bytes) &&
         std::cmp_greater_equal(std::filesystem::space(scratch_).available, kept_free_bytes_ + bytes);
}

/// While a clone exists, each write to the original takes new blocks, up to the size of the file. The application
/// would fail if those were missing.
bool snapshot_group::reserve_for_clone(const std::string& directory, std::int64_t bytes) {
  const bool fits = directory == scratch_ ? may_hold(bytes) : has_room(directory, 2 * (cloned_bytes_ + bytes));
  if (fits) cloned_bytes_ += bytes;
  lacked_room_for_clone_ = lacked_room_for_clone_ || !fits;
  return fits;
}

void snapshot_group::require_room_in_destination(const job_volumes& volumes) {
  const auto free_bytes = volumes.front().free_bytes;
  if (!free_bytes) return;
  activity_ = "checking the space";
  std::int64_t allocated = 0, needed = 0;
  const auto may_continue = [this] {
    note_progress(0);
    return true;
  };
  for (const auto& each : members_)
    allocated += measure_volume(each->path, may_continue).bytes;
  if (allocated <= *free_bytes) return;
  // Only reading the changed files shows how much compression and deduplication save.
  for (const auto& each : members_)
    needed += each->capture->measure(*free_bytes - needed);
  if (needed > *free_bytes)
    throw command_error(fmt::format("the destination has only {} MiB free for backups, and the new data needs more; "
                                    "free some space, lower backup-retention, or choose a larger destination",
                                    *free_bytes >> 20));
}

void snapshot_group::note_progress(std::int64_t read_bytes) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_progress_) return;
  next_progress_ = now + std::chrono::milliseconds(10);
  job_.channel->throw_if_canceled();
  require_frozen();
  job_.channel->report_progress(fmt::format("{}, {} MiB read", activity_, read_bytes >> 20));
}

void snapshot_group::require_frozen() const {
  if (!freeze_ || freeze_->is_frozen()) return;
  const bool lacked_room = staging_.has_overflowed() || lacked_room_for_clone_;
  throw command_error(fmt::format("the pod was thawed before its last changes were saved; {}raise its annotation "
                                  "troupe.dev/backup-freeze-timeout",
                                  lacked_room ? "free some space on the volume's disk, or " : ""));
}

void snapshot_group::upload_live_files() {
  // Much can change during a long upload. Further passes are worthwhile while they shrink quickly.
  constexpr std::int64_t long_upload_bytes = std::int64_t{256} << 20;
  activity_ = "saving";
  for (auto previous = std::numeric_limits<std::int64_t>::max();;) {
    std::int64_t uploaded = 0;
    for (const auto& each : members_) {
      const auto before = each->repository->added_bytes();
      each->capture->prepare(storage::restic::new_chunks::upload);
      uploaded += each->repository->added_bytes() - before;
    }
    if (uploaded < long_upload_bytes || uploaded > std::exchange(previous, uploaded) / 2) return;
  }
}

void snapshot_group::stage_changes() {
  activity_ = "reading the last changes";
  for (const auto& each : members_)
    each->capture->prepare(storage::restic::new_chunks::stage);
}

void snapshot_group::record(const cgroup_freeze& freeze, bool freezes_all) {
  freeze_ = &freeze;
  try {
    for (const auto& each : members_)
      each->capture->record(freezes_all);
  } catch (const std::runtime_error&) {
    // Files change once the pod is thawed, so that is the better explanation.
    job_.channel->throw_if_canceled();
    require_frozen();
    throw;
  }
  require_frozen();
  freeze_ = nullptr;
}

std::vector<policies::cluster::saved_snapshot> snapshot_group::commit(const std::string& caveat) {
  activity_ = "saving the last changes";
  const auto now = absl::ToTimespec(absl::FromChrono(job_.config.node->env->now()));
  std::vector<policies::cluster::saved_snapshot> results;
  for (const auto& each : members_) {
    const auto saved = each->capture->commit(now);
    results.push_back({.id = saved.id,
                       .bytes = saved.file_bytes,
                       .added_bytes = each->repository->added_bytes(),
                       .warning = each->warning,
                       .caveat = caveat,
                       .origin = each->origin});
  }
  return results;
}

} // namespace troupe::actors::kubelet
