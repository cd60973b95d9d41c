#pragma once
#include "actors/kubelet/backup/freeze.hpp"
#include "actors/kubelet/backup/job.hpp"
#include "storage/restic/scratch_table.hpp"
#include "storage/restic/staging_area.hpp"

namespace troupe::actors::kubelet {

/// The snapshots of the volumes that are saved at one instant. Call each method once, in this order. They block.
class snapshot_group {
public:
  /// Creates or repairs the repositories. Throws before it uploads anything if the destination has too little room.
  snapshot_group(backup_job& job, const job_volumes& volumes);
  ~snapshot_group();

  /// Does most of the work, without any effect on the pods.
  void upload_live_files();
  /// Leaves little work for the freeze. It avoids uploads, because a pre hook may have locked the application.
  void stage_changes();
  /// Fails unless the pods stay frozen throughout. If `freezes_all` is false, files may change meanwhile.
  void record(const cgroup_freeze& freeze, bool freezes_all);
  [[nodiscard]] std::vector<policies::cluster::saved_snapshot> commit(const std::string& caveat);

private:
  struct member;
  void add_member(const job_volume& volume);
  void require_room_in_destination(const job_volumes& volumes);
  [[nodiscard]] bool has_room(const std::string& directory, std::int64_t bytes) const;
  [[nodiscard]] bool may_hold(std::int64_t bytes) const;
  [[nodiscard]] bool reserve_for_clone(const std::string& directory, std::int64_t bytes);
  void note_progress(std::int64_t read_bytes);
  void require_frozen() const;

  backup_job& job_;
  std::size_t memory_bytes_;
  std::string scratch_;
  storage::restic::scratch_table table_;
  storage::restic::staging_area staging_;
  std::int64_t kept_free_bytes_, cloned_bytes_ = 0;
  bool lacked_room_for_clone_ = false;
  std::vector<std::unique_ptr<member>> members_;
  const cgroup_freeze* freeze_ = nullptr; ///< During `record`
  std::string_view activity_ = "preparing";
  std::chrono::steady_clock::time_point next_progress_;
};

} // namespace troupe::actors::kubelet
