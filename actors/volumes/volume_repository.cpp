#include "actors/volumes/volume_repository.hpp"
#include "actors/framework/base/memory.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/encoding.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

using policies::cluster::repository_check;

namespace {

std::set<std::string> files_in(const policies::cluster::repository_files& files, const std::string& folder) {
  std::set<std::string> names;
  for (auto each = files.lower_bound(folder); each != files.end() && each->first.starts_with(folder); ++each)
    names.insert(each->first);
  return names;
}

std::set<std::string> snapshots_except(const policies::cluster::repository_files& files, const backup_list& backups) {
  auto names = files_in(files, "snapshots/");
  for (const auto& each : backups)
    names.erase(snapshot_file(files, each));
  return names;
}

std::optional<repository_check> newest_check(const volume_destination& destination, const backup_entry& owner) {
  std::optional<repository_check> newest;
  for (const auto& verifier : std::set{owner.lineage, destination.lineage.id}) {
    auto saved = repository_check::decode(destination.store->read(check_file(owner, verifier), 0, 0).value_or(""));
    if (saved && (!newest || saved->time > newest->time)) newest = std::move(saved);
  }
  return newest;
}

bool matches_its_name(object_store& repository, const std::string& name) try {
  const auto content = repository.read(name, 0, 0);
  return content && name.ends_with(text::sha256_hex(*content));
} catch (const unreadable_backup&) {
  return false;
}

} // namespace

volume_repository::volume_repository(const volume_destination& destination, backup_entry owner,
                                     api::json::object volume)
    : destination_(destination), owner_(std::move(owner)), volume_(std::move(volume)),
      folder_(subfolder(destination.store, repository_folder(owner_))) {
  // If a prune starts between the reads, files seem lost. The second attempt sees that it has deleted the check.
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto saved = newest_check(destination_, owner_);
    check_ = saved.value_or(repository_check());
    list_files();
    if (!saved) check_.needs_prune = !backups_.empty();
    if (!check_.has_lost(files_)) break;
  }
}

void volume_repository::list_files() {
  backups_ = backups_of(destination_.index(owner_.claim), owner_.lineage, owner_.source);
  files_ = folder_->list("");
  check_.apply(backups_, files_, destination_.key_hash());
  bool may_have_expired = false; // Retention can delete older backups while they are read.
  for (auto each = backups_.rbegin(); each != backups_.rend(); ++each) {
    const auto saved = destination_.saved_claim(*each);
    each->caveat = api::string_at(saved, {"caveat"});
    if (saved.empty() && !may_have_expired) each->set_damaged("its file in the index is corrupt");
    if (each->caveat.empty() && !each->is_damaged()) may_have_expired = true;
  }
}

bool volume_repository::has_changed() const {
  return !backups_.empty() && (check_.has_lost(files_) || check_.key_hash != destination_.key_hash() ||
                               (!check_.is_partial && !check_.covers(backups_)));
}

bool volume_repository::has_garbage() const {
  if (owner_.lineage != destination_.lineage.id || !files_.contains("config")) return false;
  return !expired_backups(backups_, destination_.retention).empty() ||
         (check_.needs_prune && std::ranges::none_of(backups_, &backup_entry::is_damaged));
}

api::duration volume_repository::time_to_maintenance(bool has_claim) const {
  // Each backup includes a verification, so the next one gets time to finish.
  const auto period = destination_.interval * 5 / 4;
  if (backups_.empty()) return period;
  const auto now = destination_.now();
  if (has_changed() || (has_claim && has_garbage()) || policies::cluster::is_older_than(check_.time, period, now))
    return {};
  return check_.time + period - now;
}

api::json::object volume_repository::job() const {
  destination_.require_key();
  auto volume = volume_;
  volume["repository"] = repository_folder(owner_);
  volume["password"] = text::sha256_hex(fmt::format("{}:{}", owner_.source, destination_.key));
  volume["locked"] = !files_in(files_, "locks/").empty();
  // restic then treats corrupt files as lost, and uploads their data again. They stay for a manual recovery.
  auto& hidden = volume["hidden"].emplace_object();
  for (const auto& name : check_.corrupt)
    hidden[name] = true;
  return volume;
}

api::json::object volume_repository::restore_job(const backup_entry& backup) const {
  auto volume = job();
  volume["snapshot"] = backup.id;
  volume["bytes"] = backup.bytes;
  // An interrupted backup adds index files that nothing has verified, and restic fails if it cannot load one.
  const auto current = std::ranges::find(backups_, backup.id, &backup_entry::id);
  if (current != backups_.end() && current->is_verified())
    for (const auto& file : files_)
      if (file.first.starts_with("index/") && !check_.includes(file)) api::set_at(volume, {"hidden", file.first}, true);
  return volume;
}

task<> volume_repository::scrub(repository_jobs& jobs, scrub_scope scope) {
  const auto names = check_.next_scrub(files_, scope);
  const memory_account buffer("volume_backup");
  std::uint64_t bytes = 0;
  for (const auto& name : names) {
    co_await jobs.keep_alive(fmt::format("verifying, {} MiB read", bytes >> 20));
    buffer.set(files_.at(name), 1);
    bytes += files_.at(name);
    if (matches_its_name(*folder_, name))
      check_.corrupt.erase(name);
    else if (check_.corrupt.insert(name).second)
      spdlog::warn("volume_backup: file_corrupt path={:?}", folder_->location() + name);
  }
}

task<std::optional<std::string>> volume_repository::run_check(repository_jobs& jobs, backup_list visible) const {
  api::json::array volumes;
  auto& volume = volumes.emplace_back(job()).as_object();
  for (const auto& name : snapshots_except(files_, visible))
    api::set_at(volume, {"hidden", name}, true);
  const auto results = co_await jobs.run("check", volumes);
  if (results.empty()) co_return std::nullopt;
  co_return text::valid_utf8(api::string_at(results[0], {"error"}).substr(0, 500));
}

task<> volume_repository::find_problems(repository_jobs& jobs, bool has_new_corruption) {
  std::map<std::string, std::string> problems;
  backup_list candidates;
  for (const auto& each : backups_) {
    const auto snapshot = snapshot_file(files_, each);
    if (!files_.contains("config") || snapshot.empty() || check_.corrupt.contains(snapshot))
      problems[each.id] = "its snapshot or the repository's config is missing or corrupt";
    else if (destination_.saved_claim(each).empty())
      problems[each.id] = "its file in the index is corrupt";
    else
      candidates.push_back(each);
  }
  std::optional<std::string> error = "";
  if (!candidates.empty()) error = co_await run_check(jobs, candidates);
  check_.is_partial = !error;
  // restic does not say which snapshots are affected. If it fails even without any, there is no need to try each.
  bool checks_each = error && !error->empty() && candidates.size() > 1;
  if (checks_each) {
    const auto general = co_await run_check(jobs, backup_list());
    checks_each = general == "";
  }
  for (const auto& each : candidates) {
    if (checks_each) error = co_await run_check(jobs, backup_list(1, each));
    // Without restic's check, a corrupt file counts against the backups that were taken before it was found.
    const bool is_affected = error ? !error->empty() : has_new_corruption || each.is_damaged();
    if (is_affected && !check_.corrupt.empty())
      problems[each.id] =
          fmt::format("the file {} of its repository is corrupt or unreadable", *check_.corrupt.begin());
    else if (error)
      problems[each.id] = *error;
  }
  check_.problems = std::move(problems);
}

task<> volume_repository::inspect(repository_jobs& jobs, scrub_scope scope) {
  const auto known = check_.corrupt;
  co_await scrub(jobs, scope);
  co_await find_problems(jobs, !std::ranges::includes(known, check_.corrupt));
  std::erase_if(check_.failed_drills, [&](const std::string& id) { return !check_.problems.contains(id); });
  if (check_.has_gained(files_) && (backups_.empty() || backups_.back().id == check_.scrubbed))
    check_.has_leftovers = true;
  check_.set_inventory(files_);
  if (scope >= scrub_scope::rotating && !backups_.empty()) check_.scrubbed = backups_.back().id;
  check_.time = destination_.now();
  check_.key_hash = destination_.key_hash();
  check_.apply(backups_, files_, check_.key_hash);
}

void volume_repository::save_check() const {
  if (files_.empty()) return;
  try {
    destination_.store->write(check_file(owner_, destination_.lineage.id), check_.encode());
  } catch (const destination_full&) {
    // The earlier result must not remain if it passes a backup that is damaged.
    const auto earlier = newest_check(destination_, owner_).value_or(repository_check()).problems;
    for (const auto& each : backups_)
      if (each.is_damaged() && earlier.contains(each.id) && earlier.at(each.id).empty())
        destination_.store->remove(check_file(owner_, destination_.lineage.id));
    throw;
  }
}

task<> volume_repository::verify(repository_jobs& jobs, scrub_scope scope) {
  list_files();
  co_await inspect(jobs, scope);
  save_check();
}

task<> volume_repository::record_failed_drill(repository_jobs& jobs, std::string id) {
  co_await inspect(jobs, scrub_scope::all);
  if (check_.problems.contains(id) && check_.problems[id].empty()) check_.failed_drills.insert(id);
  check_.apply(backups_, files_, check_.key_hash);
  save_check();
}

task<> volume_repository::prune(repository_jobs& jobs) {
  // Repacking partly used files frees the most, but needs room first.
  for (bool repacks = true;; repacks = false) {
    api::json::array volumes;
    auto& volume = volumes.emplace_back(job()).as_object();
    volume["prune"] = true;
    volume["repack"] = repacks;
    if (!repacks) volume["locked"] = true;
    try {
      co_await jobs.run("prune", volumes);
      check_.needs_prune = check_.has_leftovers = false;
      co_return;
    } catch (const destination_full&) {
      if (!repacks) throw;
    }
  }
}

task<> volume_repository::collect_garbage(repository_jobs& jobs) {
  const auto expired = expired_backups(backups_, destination_.retention);
  std::erase_if(backups_, [&](const auto& each) { return std::ranges::count(expired, each.id, &backup_entry::id); });
  // restic cannot prune while a snapshot refers to lost data.
  const bool prunes = std::ranges::none_of(backups_, &backup_entry::is_damaged);
  if (prunes) {
    for (const auto& name : check_.corrupt)
      if (files_.contains(name)) folder_->remove(name);
    destination_.store->remove(check_file(owner_, destination_.lineage.id));
  }
  for (const auto& each : expired)
    destination_.store->remove(index_file(each));
  // Deleting a snapshot's file is all that `restic forget` does. Interrupted backups also leave such files.
  if (!backups_.empty())
    for (const auto& name : snapshots_except(files_, backups_))
      folder_->remove(name);
  check_.needs_prune = true;
  std::exception_ptr failure;
  try {
    if (prunes) co_await prune(jobs);
  } catch (const std::runtime_error&) {
    failure = std::current_exception();
  }
  check_.problems.clear();
  list_files();
  check_.set_inventory(files_);
  co_await inspect(jobs, scrub_scope::none);
  save_check();
  if (failure) std::rethrow_exception(failure);
}

task<> volume_repository::maintain(repository_jobs& jobs, bool has_claim) {
  // After a failure, this runs every few minutes. It must not read gigabytes each time.
  const bool has_new_backup = !backups_.empty() && backups_.back().id != check_.scrubbed;
  const bool reads_data =
      has_new_backup || policies::cluster::is_older_than(check_.time, destination_.interval / 2, destination_.now());
  if (reads_data && !(has_claim && has_garbage())) save_check(); // This fails if the result could not be saved.
  const auto scope = reads_data ? scrub_scope::rotating : scrub_scope::metadata;
  co_await inspect(jobs, scope);
  if (has_claim && has_garbage())
    co_await collect_garbage(jobs);
  else
    save_check();
}

task<api::json::object> volume_repository::prepare_backup(repository_jobs& jobs) {
  try {
    // This lets a lower retention free a full destination.
    if (has_changed() || has_garbage()) co_await maintain(jobs, true);
  } catch (const std::runtime_error& error) {
    // A new backup matters more. The same step follows it, and reports the error.
    spdlog::warn("volume_backup: maintenance_failed pvc={} error={:?}", owner_.claim.text(), std::string(error.what()));
    list_files();
  }
  auto volume = job();
  if (!files_.contains("config") || std::ranges::includes(check_.corrupt, files_in(files_, "keys/"))) {
    if (!files_in(files_, "data/").empty())
      throw command_error(folder_->location() +
                          " has lost its config or its keys; put them back, or move this repository away");
    // These files would not fit the key of the new repository.
    for (const auto& file : files_)
      folder_->remove(file.first);
    volume["create"] = true;
    co_return volume;
  }
  // restic does not upload data that its index lists, so the index must match the files.
  const bool repairs = check_.has_leftovers || check_.has_gained(files_) || backups_.empty() ||
                       !std::ranges::all_of(backups_, &backup_entry::is_verified);
  volume["repair"] = repairs;
  if (repairs && std::erase_if(check_.problems, [](const auto& each) { return each.second.empty(); }) > 0) save_check();
  co_return volume;
}

void volume_repository::commit_backup(api::time_point taken, const api::json::value& result,
                                      const api::json::object& claim) {
  backup_entry backup{owner_.claim, taken, owner_.source,
                      std::string(api::string_at(result, {"snapshot"}).substr(0, 8)), api::int_at(result, {"bytes"})};
  backup.lineage = owner_.lineage;
  const auto index = destination_.index(owner_.claim);
  backup.sequence = next_sequence(index, taken);
  if (!policies::cluster::parse_index_file(index_file(backup))) throw command_error("restic did not report a snapshot");
  if (!folder_->read("config", 0, 0)) throw command_error(folder_->location() + " disappeared during the backup");
  // A restored cluster or PVC starts a repository, but still needs its hook.
  const auto last = default_backup(backups_.empty() ? index : backups_, destination_.lineage);
  auto previous = last ? destination_.saved_claim(*last) : api::json::object();
  if (backups_.empty()) previous.erase("origin");
  // The store or another lineage may know of a hook that this lineage's files do not show.
  const auto newest = std::ranges::max_element(index, {}, &backup_entry::sequence);
  if (api::bool_at(claim, {"hook"}) ||
      (newest != index.end() && api::bool_at(destination_.saved_claim(*newest), {"hook"})))
    previous["hook"] = true;
  auto saved = claim;
  for (const auto& note : policies::cluster::backup_notes(previous, result))
    saved[note.key()] = note.value();
  destination_.store->write(index_file(backup), api::json::serialize(saved));
  spdlog::info("volume_backup: saved pvc={} id={}", backup.claim.text(), backup.id);
  list_files();
  check_.has_leftovers = false;
}

task<> volume_repository::discard_failed_backup(repository_jobs& jobs) {
  try {
    list_files();
    check_.needs_prune = true;
    co_await maintain(jobs, true);
  } catch (const std::runtime_error& error) {
    // The caller reports that the destination is full.
    spdlog::warn("volume_backup: cleanup_failed pvc={} error={:?}", owner_.claim.text(), std::string(error.what()));
  }
}

task<> save_volumes_together(repository_jobs& jobs, const volume_destination& destination,
                             std::vector<volume_to_save>& group) {
  api::json::array volumes, results;
  for (auto& each : group) {
    auto volume = co_await each.repository.prepare_backup(jobs);
    volumes.push_back(std::move(volume));
  }
  const auto taken = destination.now();
  std::string full, rejected;
  try {
    results = co_await jobs.run("backup", volumes);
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
  if (results.size() != group.size()) throw command_error("the node did not report every volume");
  for (std::size_t i = 0; i < group.size(); ++i) {

    group[i].repository.commit_backup(taken, results[i], group[i].claim);
    group[i].result = results[i].as_object();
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
