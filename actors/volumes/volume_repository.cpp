#include "actors/volumes/volume_repository.hpp"
#include "actors/framework/base/memory.hpp"
#include "policies/backup/interface/retention.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/encoding.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

using policies::cluster::repository_check;

namespace {

std::optional<repository_check> newest_check(const volume_destination& destination, const backup_entry& owner) {
  std::optional<repository_check> newest;
  for (const auto& verifier : std::set{owner.lineage, destination.lineage.id}) {
    auto saved = repository_check::decode(destination.store->read(check_file(owner, verifier), 0, 0).value_or(""));
    if (saved && (!newest || saved->time > newest->time)) newest = std::move(saved);
  }
  return newest;
}

/// restic restores with ranged reads, but the check of version 0.18 makes none.
void require_ranged_reads(object_store& repository, const std::string& name, std::string_view content) {
  const auto third = content.size() / 3;
  if (third == 0 || repository.read(name, third, third) == content.substr(third, third)) return;
  const auto location = repository.location() + name;
  throw destination_unavailable(
      fmt::format("a ranged read of {} returned other bytes than a whole read, so no backup can be restored; check "
                  "the server and any proxy",
                  location),
      location);
}

/// A file that has disappeared is not corrupt, and the next listing shows its loss.
bool is_corrupt_file(object_store& repository, const std::string& name, bool checks_ranges) try {
  const auto content = repository.read(name, 0, 0);
  if (!content) return false;
  if (name != "config" && !name.ends_with(text::sha256_hex(*content))) return true;
  if (checks_ranges) require_ranged_reads(repository, name, *content);
  return false;
} catch (const unreadable_backup&) {
  return true;
}

} // namespace

volume_repository::volume_repository(const volume_destination& destination, backup_entry owner, job_target target)
    : destination_(destination), owner_(std::move(owner)), target_(std::move(target)),
      folder_(subfolder(destination.store, repository_folder(owner_))) {
  state_.rules = {.key_hash = destination.key_hash(),
                  .interval = destination.interval,
                  .retention = destination.retention,
                  .is_owner = owner_.lineage == destination.lineage.id};
  // If a prune starts between the reads, files seem lost. The second attempt sees that it has deleted the check.
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto saved = newest_check(destination_, owner_);
    state_.check = saved.value_or(repository_check());
    list_files();
    if (!saved) state_.check.needs_prune = !state_.backups.empty();
    if (!state_.check.has_lost(state_.files)) break;
  }
}

void volume_repository::list_files() {
  state_.backups = backups_of(destination_.index(owner_.claim), owner_.lineage, owner_.source);
  state_.files = folder_->list("");
  state_.check.apply(state_.backups, state_.files, state_.rules.key_hash);
  bool may_have_expired = false; // Retention can delete older backups while they are read.
  for (auto each = state_.backups.rbegin(); each != state_.backups.rend(); ++each) {
    // The newest backup is the default for a restore, so its file is always read.
    if (each == state_.backups.rbegin()) state_.check.caveats.erase(each->id);
    const auto caveat = caveat_of(*each);
    each->caveat = caveat.value_or("");
    if (!caveat && !may_have_expired) each->set_damaged("its file in the index is corrupt");
    if (each->caveat.empty() && !each->is_damaged()) may_have_expired = true;
  }
}

std::optional<std::string> volume_repository::caveat_of(const backup_entry& backup) {
  auto& known = state_.check.caveats;
  if (const auto found = known.find(backup.id); found != known.end()) return found->second;
  const auto record = destination_.record_of(backup);
  if (!record) return std::nullopt;
  return known[backup.id] = record->caveat;
}

api::duration volume_repository::time_to_maintenance(bool has_claim) const {
  return state_.time_to_maintenance(has_claim, destination_.now());
}

job_volume volume_repository::job() const {
  destination_.require_key();
  return {.target = target_,
          .repository = repository_folder(owner_),
          .password = text::sha256_hex(fmt::format("{}:{}", owner_.source, destination_.key)),
          .is_locked = !state_.files_in("locks/").empty(),
          // restic then treats corrupt files as lost, and uploads their data again. They stay for a manual recovery.
          .hidden = state_.check.corrupt};
}

job_volume volume_repository::restore_job(const backup_entry& backup) const {
  auto volume = job();
  volume.snapshot = backup.id;
  volume.bytes = backup.bytes;
  volume.hidden.merge(state_.unverified_index_files(backup.id));
  return volume;
}

task<> volume_repository::scrub(repository_jobs& jobs, scrub_scope scope) {
  const auto names = state_.check.next_scrub(state_.files, scope);
  const memory_account buffer("volume_backup");
  std::uint64_t bytes = 0;
  bool has_checked_ranges = false;
  for (const auto& name : names) {
    co_await jobs.keep_alive(fmt::format("verifying, {} MiB read", bytes >> 20));
    buffer.set(state_.files.at(name), 1);
    bytes += state_.files.at(name);
    const bool checks_ranges = !has_checked_ranges || state_.check.unreadable.contains(name);
    if (!is_corrupt_file(*folder_, name, checks_ranges)) {
      has_checked_ranges = has_checked_ranges || name != "config";
      state_.check.corrupt.erase(name);
    } else if (state_.check.corrupt.insert(name).second) {
      spdlog::warn("volume_backup: file_corrupt path={:?}", folder_->location() + name);
    }
    state_.check.unreadable.erase(name);
  }
}

task<volume_repository::check_result> volume_repository::run_check(repository_jobs& jobs, backup_list visible) const {
  volume_job request{volume_job_kind::check, {job()}};
  request.volumes.front().hidden.merge(state_.snapshots_except(visible));
  const auto results = co_await jobs.run(request);
  using enum check_result::verdict;
  if (!results.repository_error) co_return check_result{unsupported};
  if (results.repository_error->empty()) co_return check_result{passed};
  co_return check_result{failed, text::valid_utf8(results.repository_error->substr(0, 500))};
}

task<> volume_repository::find_problems(repository_jobs& jobs, bool has_new_corruption) {
  std::map<std::string, std::string> problems;
  backup_list candidates;
  for (const auto& each : state_.backups) {
    const auto snapshot = snapshot_file(state_.files, each);
    if (!state_.files.contains("config") || snapshot.empty() || state_.check.corrupt.contains(snapshot))
      problems[each.id] = "its snapshot or the repository's config is missing or corrupt";
    else if (!caveat_of(each))
      problems[each.id] = "its file in the index is corrupt";
    else
      candidates.push_back(each);
  }
  using enum check_result::verdict;
  check_result together;
  if (!candidates.empty()) together = co_await run_check(jobs, candidates);
  state_.check.is_partial = together.outcome == unsupported;
  // restic does not say which snapshots are affected. If it fails even without any, there is no need to try each.
  bool checks_each = false;
  if (together.outcome == failed && candidates.size() > 1) {
    const auto without_snapshots = co_await run_check(jobs, backup_list());
    checks_each = without_snapshots.outcome == passed;
  }
  for (const auto& each : candidates) {
    auto result = together;
    if (checks_each) result = co_await run_check(jobs, backup_list(1, each));
    // Without restic's check, a corrupt file counts against the backups that were taken before it was found.
    const bool is_affected =
        result.outcome == failed || (result.outcome == unsupported && (has_new_corruption || each.is_damaged()));
    if (is_affected && !state_.check.corrupt.empty())
      problems[each.id] =
          fmt::format("the file {} of its repository is corrupt or unreadable", *state_.check.corrupt.begin());
    else if (result.outcome == failed)
      problems[each.id] = result.error;
    else if (result.outcome == passed)
      problems[each.id] = repository_check::no_problem;
  }
  state_.check.problems = std::move(problems);
}

task<> volume_repository::find_damage(repository_jobs& jobs, scrub_scope scope) {
  const auto known = state_.check.corrupt;
  state_.check.expire_records(state_.backups, scope);
  co_await scrub(jobs, scope);
  co_await find_problems(jobs, !std::ranges::includes(known, state_.check.corrupt));
  const auto has_passed = [this](const backup_entry& each) { return state_.check.has_passed(each.id); };
  if (scope != scrub_scope::rotating || state_.check.is_partial || std::ranges::all_of(state_.backups, has_passed))
    co_return;
  // The cause may be a file that the rotation has not reached. restic cannot repair its index while it sees that file.
  const auto scrubbed = state_.check.corrupt;
  co_await scrub(jobs, scrub_scope::metadata);
  if (state_.check.corrupt != scrubbed) co_await find_problems(jobs, true);
}

task<> volume_repository::inspect(repository_jobs& jobs, scrub_scope scope) {
  try {
    co_await find_damage(jobs, scope);
  } catch (const destination_unavailable& error) {
    record_unreadable(error);
    throw;
  }
  std::erase_if(state_.check.failed_drills, [&](const std::string& id) { return !state_.check.problems.contains(id); });
  if (state_.check.has_gained(state_.files) &&
      (state_.backups.empty() || state_.backups.back().id == state_.check.scrubbed))
    state_.check.has_leftovers = true;
  state_.check.set_inventory(state_.files);
  if (scope >= scrub_scope::rotating && !state_.backups.empty()) state_.check.scrubbed = state_.backups.back().id;
  state_.check.time = destination_.now();
  state_.check.key_hash = state_.rules.key_hash;
  state_.check.apply(state_.backups, state_.files, state_.check.key_hash);
}

void volume_repository::save_check() const {
  if (state_.files.empty()) return;
  try {
    destination_.store->write(check_file(owner_, destination_.lineage.id), state_.check.encode());
  } catch (const destination_full&) {
    // The earlier result must not remain if it passes a backup that is damaged.
    const auto earlier = newest_check(destination_, owner_).value_or(repository_check());
    for (const auto& each : state_.backups)
      if (each.is_damaged() && earlier.has_passed(each.id))
        destination_.store->remove(check_file(owner_, destination_.lineage.id));
    throw;
  }
}

task<> volume_repository::verify(repository_jobs& jobs, scrub_scope scope) {
  list_files();
  co_await inspect(jobs, scope);
  save_check();
}

void volume_repository::record_unreadable(const destination_unavailable& error) {
  const auto folder = folder_->location();
  const auto name = error.location().starts_with(folder) ? error.location().substr(folder.size()) : "";
  // If a listing or the index has failed, any file can show that the destination works again.
  state_.check.unreadable.insert(state_.files.contains(name) && !name.starts_with("locks/") ? name : "config");
  state_.check.apply(state_.backups, state_.files, state_.rules.key_hash);
  try {
    save_check();
  } catch (const std::runtime_error& unsaved) {
    // The caller reports the failed read, which has the same cause.
    spdlog::warn("volume_backup: check_not_saved pvc={} error={:?}", owner_.claim.text(), std::string(unsaved.what()));
  }
}

task<> volume_repository::record_failed_restore(repository_jobs& jobs, std::string id) {
  // The mark comes first, because reading all data can take hours and be interrupted.
  if (state_.check.failed_drills.insert(id).second) {
    state_.check.apply(state_.backups, state_.files, state_.rules.key_hash);
    save_check();
  }
  co_await inspect(jobs, scrub_scope::all);
  // A known cause replaces the mark, so the backup is usable again once that cause is repaired.
  if (!state_.check.has_passed(id)) state_.check.failed_drills.erase(id);
  save_check();
}

task<> volume_repository::record_successful_restore(repository_jobs& jobs, std::string id) {
  const bool had_failed = state_.check.failed_drills.erase(id) > 0;
  if (had_failed || !state_.check.unreadable.empty()) co_await verify(jobs, scrub_scope::metadata);
}

task<> volume_repository::try_to_record(task<> step) {
  try {
    co_await step;
  } catch (const std::runtime_error& error) {
    recording_error_ = error.what();
  }
}

task<std::optional<std::string>> volume_repository::drill(repository_jobs& jobs, backup_entry backup) {
  const volume_job request{volume_job_kind::drill, {restore_job(backup)}};
  std::optional<std::string> error;
  try {
    const auto results = co_await jobs.run(request);
    error = results.repository_error;
    if (error == "" && !destination_.record_of(backup)) error = "its file in the index is corrupt";
  } catch (const destination_unavailable& unavailable) {
    record_unreadable(unavailable);
    throw;
  }
  if (!error) co_return error;
  if (error->empty())
    co_await try_to_record(record_successful_restore(jobs, backup.id));
  else
    co_await try_to_record(record_failed_restore(jobs, backup.id));
  co_return error;
}

task<> volume_repository::repeat_failed_drills(repository_jobs& jobs) {
  const auto backups = state_.backups;
  for (const auto& each : backups) {
    if (!state_.check.failed_drills.contains(each.id) || !state_.check.has_passed(each.id)) continue;
    const volume_job request{volume_job_kind::drill, {restore_job(each)}};
    const auto results = co_await jobs.run(request);
    if (results.repository_error == "") co_await record_successful_restore(jobs, each.id);
  }
}

task<job_results> volume_repository::restore(repository_jobs& jobs, backup_entry backup, bool overwrites) {
  volume_job request{volume_job_kind::restore, {restore_job(backup)}};
  request.volumes.front().overwrites = overwrites;
  job_results results;
  std::exception_ptr rejection;
  try {
    results = co_await jobs.run(request);
  } catch (const destination_unavailable& unavailable) {
    record_unreadable(unavailable);
    throw;
  } catch (const unreadable_backup&) {
    rejection = std::current_exception();
  }
  if (!rejection) {
    co_await try_to_record(record_successful_restore(jobs, backup.id));
    co_return results;
  }
  if (!backup.is_damaged()) co_await try_to_record(record_failed_restore(jobs, backup.id));
  std::rethrow_exception(rejection);
}

task<> volume_repository::prune(repository_jobs& jobs) {
  // Repacking partly used files frees the most, but needs room first.
  for (bool repacks = true;; repacks = false) {
    volume_job request{volume_job_kind::prune, {job()}};
    request.volumes.front().repacks = repacks;
    request.volumes.front().has_spare_room = !was_full_ && state_.has_spare_room(folder_->free_bytes(""));
    // The first attempt has left its lock.
    if (!repacks) request.volumes.front().is_locked = true;
    try {
      co_await jobs.run(request);
      state_.check.needs_prune = state_.check.has_leftovers = false;
      co_return;
    } catch (const destination_full&) {
      if (!repacks) throw;
    }
  }
}

task<> volume_repository::collect_garbage(repository_jobs& jobs) {
  invariant(state_.rules.is_owner, "a cluster prunes only the repositories of its own lineage");
  const auto expired = backups_to_delete(state_.backups, destination_.lineage.id, destination_.retention);
  state_.backups = backups_except(state_.backups, expired);
  const bool prunes = state_.can_prune();
  if (prunes) {
    for (const auto& name : state_.check.corrupt)
      if (state_.files.contains(name)) folder_->remove(name);
    destination_.store->remove(check_file(owner_, destination_.lineage.id));
  }
  for (const auto& each : expired)
    destination_.store->remove(index_file(each));
  // Deleting a snapshot's file is all that `restic forget` does.
  if (!state_.backups.empty())
    for (const auto& name : state_.snapshots_except(state_.backups))
      folder_->remove(name);
  state_.check.needs_prune = true;
  std::exception_ptr failure;
  try {
    if (prunes) co_await prune(jobs);
  } catch (const std::runtime_error&) {
    failure = std::current_exception();
  }
  state_.check.problems.clear();
  list_files();
  state_.check.set_inventory(state_.files);
  co_await inspect(jobs, scrub_scope::none);
  save_check();
  if (failure) std::rethrow_exception(failure);
}

task<> volume_repository::maintain(repository_jobs& jobs, bool has_claim) {
  const auto scope = state_.maintenance_scope(destination_.now());
  // This fails before the long read if its result could not be saved.
  if (scope == scrub_scope::rotating && !(has_claim && state_.has_garbage())) save_check();
  co_await inspect(jobs, scope);
  if (has_claim && state_.has_garbage())
    co_await collect_garbage(jobs);
  else
    save_check();
}

task<job_volume> volume_repository::prepare_backup(repository_jobs& jobs) {
  try {
    // This lets a lower retention free a full destination.
    if (state_.has_changed() || state_.has_garbage()) co_await maintain(jobs, true);
  } catch (const std::runtime_error& error) {
    // A new backup matters more. The same step follows it, and reports the error.
    spdlog::warn("volume_backup: maintenance_failed pvc={} error={:?}", owner_.claim.text(), std::string(error.what()));
    list_files();
  }
  auto volume = job();
  volume.free_bytes = folder_->free_bytes("");
  if (state_.needs_creation()) {
    if (!state_.files_in("data/").empty())
      throw command_error(folder_->location() +
                          " has lost its config or its keys; put them back, or move this repository away");
    // These files would not fit the key of the new repository.
    for (const auto& file : state_.files)
      folder_->remove(file.first);
    volume.creates_repository = true;
    co_return volume;
  }
  volume.repairs_index = state_.needs_index_repair();
  // An interrupted repair can break the backups that have passed, so they need a new check.
  if (volume.repairs_index && state_.check.forget_passed()) save_check();
  co_return volume;
}

void volume_repository::commit_backup(api::time_point taken, const policies::cluster::saved_snapshot& snapshot,
                                      const index_record& record) {
  backup_entry backup{owner_.claim, taken, owner_.source, snapshot.id.substr(0, 8), snapshot.bytes};
  backup.lineage = owner_.lineage;
  const auto index = destination_.index(owner_.claim);
  backup.sequence = next_sequence(index, taken);
  if (!policies::cluster::parse_index_file(index_file(backup))) throw command_error("restic did not report a snapshot");
  if (!folder_->read("config", 0, 0)) throw command_error(folder_->location() + " disappeared during the backup");
  policies::cluster::earlier_records earlier{.is_same_repository = !state_.backups.empty()};
  if (const auto last = default_backup(earlier.is_same_repository ? state_.backups : index, destination_.lineage))
    earlier.previous = destination_.record_of(*last).value_or(index_record());
  if (const auto newest = std::ranges::max_element(index, {}, &backup_entry::sequence); newest != index.end())
    earlier.newest = destination_.record_of(*newest).value_or(index_record());
  destination_.store->write(index_file(backup), complete_record(record, snapshot, earlier).encode());
  spdlog::info("volume_backup: saved pvc={} id={}", backup.claim.text(), backup.id);
  list_files();
  state_.check.has_leftovers = false;
}

task<> volume_repository::discard_failed_backup(repository_jobs& jobs) {
  was_full_ = true;
  try {
    list_files();
    state_.check.needs_prune = true;
    co_await maintain(jobs, true);
  } catch (const std::runtime_error& error) {
    // The caller reports that the destination is full.
    spdlog::warn("volume_backup: cleanup_failed pvc={} error={:?}", owner_.claim.text(), std::string(error.what()));
  }
}

task<> save_volumes_together(repository_jobs& jobs, const volume_destination& destination,
                             std::vector<volume_to_save>& group) {
  volume_job job{volume_job_kind::backup};
  job_results results;
  for (auto& each : group) {
    auto volume = co_await each.repository.prepare_backup(jobs);
    job.volumes.push_back(std::move(volume));
  }
  const auto taken = destination.now();
  std::string full, rejected;
  try {
    results = co_await jobs.run(job);
  } catch (const destination_full& error) {
    full = error.what();
  } catch (const unreadable_backup& error) {
    rejected = error.what();
  }
  if (!rejected.empty()) {
    // The earlier backups may be unreadable too.
    for (auto& each : group)
      co_await each.repository.verify(jobs, scrub_scope::metadata);
    throw command_error(rejected);
  }
  if (!full.empty()) {
    for (auto& each : group)
      co_await each.repository.discard_failed_backup(jobs);
    throw command_error(full);
  }
  if (results.snapshots.size() != group.size()) throw command_error("the node did not report every volume");
  for (std::size_t i = 0; i < group.size(); ++i) {
    group[i].snapshot = results.snapshots[i];
    group[i].repository.commit_backup(taken, group[i].snapshot, group[i].record);
  }
  for (auto& each : group) {
    try {
      co_await each.repository.maintain(jobs, true);
    } catch (const std::runtime_error& error) {
      each.error = fmt::format("saved the backup, but could not verify it or delete expired ones: {}", error.what());
    }
    const auto& backups = each.repository.backups();
    if (backups.empty()) throw command_error("the new backup has disappeared from the destination");
    if (backups.back().is_damaged())
      each.error = fmt::format("the new backup is damaged: {}; repeat the backup to upload that data again",
                               backups.back().problem);
  }
}

} // namespace troupe::actors::backup
