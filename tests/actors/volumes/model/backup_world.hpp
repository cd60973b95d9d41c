#pragma once
#include "actors/backup/interface/cluster_backups.hpp"
#include "actors/backup/interface/destination.hpp"
#include "policies/backup/interface/retirement.hpp"
#include "policies/volumes/volume_restore.hpp"
#include "tests/actors/volumes/model/fake_bucket.hpp"
#include "tests/actors/volumes/model/fake_restic.hpp"

namespace troupe::actors::backup {

struct model_claim {
  std::string uid{}, node{};
  bool selected = true;
};

/// The content of a cluster's store, and so of its backups.
struct model_objects {
  policies::cluster::backup_lineage lineage{};
  std::string destination_id{};
  std::map<std::string, model_claim> claims{};
};

struct model_cluster : model_objects {
  std::map<std::pair<std::string, std::string>, chunks> directories{}; ///< By node and UID
  std::size_t retention = 2;
  api::duration clock_error{};
};

/// What a backup must contain.
struct model_backup {
  std::size_t number{}; ///< The true order
  chunks content{};
  model_objects objects{};
};

/// Ends an operation as the death of the process does: no error handling of the product catches it.
struct killed {};

/// Clusters that share a destination. The operations call the production code in the order in which the actors do.
struct backup_world {
  static constexpr std::chrono::hours interval{12};
  static constexpr const char* volumes_folder = "troupe-cluster-volumes/";

  backup_world() {
    node.on_snapshot = [this](const std::string& id, const chunks& content) {
      recorded[id] = {++backups_taken, content};
    };
    disk->before_change = [this](const std::string& name, std::size_t bytes) {
      if (changes_until_kill-- == 0) throw killed();
      if (is_read_only) throw command_error("read-only file system");
      // Only data must leave the reserve.
      const auto limit = capacity + (name.find("/data/") == std::string::npos ? reserve : 0);
      if (bytes > 0 && used_bytes() + bytes > limit) throw destination_full("the disk is full");
    };
  }

  /// Later operations reach the files through a new client of the bucket.
  void use_bucket() { use(bucket.connect({bucket_retry_period})); }
  void use(std::shared_ptr<archive> destination) {
    place = std::move(destination);
    folder = subfolder(place, volumes_folder);
    node.store = folder.get();
  }

  [[nodiscard]] std::size_t used_bytes() const {
    std::size_t bytes = 0;
    for (const auto& file : disk->files)
      bytes += file.second.size();
    return bytes;
  }
  [[nodiscard]] api::time_point now(const model_cluster& c) const { return time + c.clock_error; }
  [[nodiscard]] volume_destination volumes(const model_cluster& c) const {
    return {folder, c.lineage, "key", interval, c.retention, [at = now(c)] { return at; }};
  }
  [[nodiscard]] cluster_backups files() const { return {*place, "cluster"}; }
  [[nodiscard]] backup_list list(const model_cluster& c) const {
    auto all = files().list();
    std::ranges::copy(volumes(c).list({}), std::back_inserter(all));
    return all;
  }
  void open(model_cluster& c, destination_use use) {
    c.destination_id = identify_destination(*place, "cluster", c.destination_id, use, ++node.nonce);
  }

  void back_up_cluster(model_cluster& c, bool only_due) {
    open(c, destination_use::write);
    const schedule_config config{"cluster", "host", interval, c.retention, {}, disk};
    backup_series series(*place, config, c.lineage.id);
    series.maintain(now(c));
    if (only_due && !is_backup_due(series.history(), interval, now(c))) return;
    const auto next = series.next(now(c));
    ++backups_taken;
    recorded[next.id] = {backups_taken, std::to_string(backups_taken), static_cast<const model_objects&>(c)};
    storage::backup::writer file({0, recorded[next.id].content}, 100);
    file.add(storage::backup::shard{0, 1});
    file.end();
    place->write(next.id, file.take());
    series.add(next, now(c));
  }

  /// Backs up the selected volumes together, as if they belonged to one pod.
  void back_up_volumes(model_cluster& c, bool only_due) {
    open(c, destination_use::write);
    const auto destination = volumes(c);
    std::vector<volume_to_save> group;
    for (const auto& [name, claim] : c.claims) {
      const auto directory = c.directories.find({claim.node, claim.uid});
      if (!claim.selected || directory == c.directories.end()) continue;
      const backup_entry owner{.claim = {"shop", name}, .source = claim.uid, .lineage = c.lineage.id};
      node.directories[claim.uid] = directory->second;
      const volume_repository repository(destination, owner, {.handle = claim.uid});
      if (!only_due || is_backup_due(repository.backups(), interval, now(c))) group.push_back({repository, {}});
    }
    start_task(save_volumes_together(node, destination, group));
    for (const auto& each : group)
      if (!each.error.empty()) throw command_error(each.error);
  }

  void maintain_volumes(model_cluster& c) {
    open(c, destination_use::write);
    const auto destination = volumes(c);
    for (const auto& owner : backups_of(destination.repositories({}), c.lineage.id)) {
      const bool has_claim = c.claims.contains(owner.claim.name) && c.claims[owner.claim.name].uid == owner.source;
      volume_repository repository(destination, owner);
      if (repository.time_to_maintenance(has_claim).count() <= 0) start_task(repository.maintain(node, has_claim));
    }
  }

  void verify(model_cluster& c) {
    open(c, destination_use::read);
    for (auto& backup : backups_of(files().list(), c.lineage.id)) {
      files().verify(backup, now(c));
      files().record(backup);
    }
    const auto destination = volumes(c);
    for (const auto& owner : backups_of(destination.repositories({}), c.lineage.id)) {
      volume_repository repository(destination, owner);
      start_task(repository.verify(node, scrub_scope::all));
      start_task(repository.repeat_failed_drills(node));
    }
  }

  void retire(model_cluster& c, const std::string& lineage) {
    verify(c);
    for (const auto& backup : plan_retirement(list(c), lineage, c.lineage.id, false).deleted) {
      if (backup.claim.name.empty())
        files().remove(backup);
      else
        volumes(c).remove_repository(backup);
    }
  }

  /// Restores a volume as the command does, which records the outcome. Returns nothing if restic fails.
  std::optional<chunks> restore(const model_cluster& c, const backup_entry& backup) try {
    const auto destination = volumes(c);
    volume_repository repository(destination, backup);
    start_task(run_restore(repository, backup));
    return node.restored;
  } catch (const unreadable_backup&) {
    return std::nullopt;
  }
  task<> run_restore(volume_repository& repository, backup_entry backup) {
    co_await repository.restore(node, std::move(backup), false);
  }

  /// Returns nothing if the backup cannot be restored. It records nothing.
  std::optional<chunks> extract(const model_cluster& c, const backup_entry& backup) {
    if (backup.claim.name.empty()) {
      const auto summary = storage::backup::verify(memory_source(disk->files.at(backup.id)));
      return summary ? std::optional(summary->head.about) : std::nullopt;
    }
    const auto destination = volumes(c);
    return node.restore(volume_repository(destination, backup).restore_job(backup));
  }

  std::shared_ptr<memory_archive> disk = std::make_shared<memory_archive>();
  fake_bucket bucket{*disk};
  std::shared_ptr<archive> place = disk;
  std::shared_ptr<object_store> folder = subfolder(place, volumes_folder);
  fake_node node{*folder};
  std::map<std::string, model_backup> recorded; ///< By ID
  std::size_t backups_taken = 0;
  api::time_point time{std::chrono::years(50)};

  static constexpr std::size_t unlimited = 1 << 30;
  std::size_t capacity = unlimited, reserve = 0;
  bool is_read_only = false;
  std::int64_t changes_until_kill = -1;
};

} // namespace troupe::actors::backup
