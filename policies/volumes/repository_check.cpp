#include "policies/volumes/repository_check.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::cluster {

namespace {

/// Returns the hash after which restic named a lasting file. A file server may add files of its own.
std::string_view content_hash_in(std::string_view name) {
  const auto hash = name.substr(name.rfind('/') + 1);
  const bool is_lasting = hash.size() == 64 && std::ranges::all_of(hash, text::is_hex) && !name.starts_with("locks/");
  return is_lasting ? hash : std::string_view();
}

bool is_in_inventory(std::string_view name) { return name == "config" || !content_hash_in(name).empty(); }

std::int64_t inventory_fingerprint(const repository_files::value_type& file) {
  // The path also counts, because restic does not find a file that was moved.
  auto fingerprint = file.second;
  for (const char each : file.first)
    fingerprint = (fingerprint * 131) + static_cast<unsigned char>(each);
  return static_cast<std::int64_t>(fingerprint % (std::uint64_t{1} << 53));
}

std::vector<std::int64_t> inventory_of(const repository_files& files) {
  std::vector<std::int64_t> inventory;
  for (const auto& file : files)
    if (is_in_inventory(file.first)) inventory.push_back(inventory_fingerprint(file));
  std::ranges::sort(inventory);
  return inventory;
}

std::map<std::string, std::string> texts_by_backup(const api::json::value& record, std::string_view key) {
  std::map<std::string, std::string> texts;
  for (const auto& each : api::object_or_empty(record, {key}))
    if (const auto* value = each.value().if_string()) texts.emplace(each.key(), value->c_str());
  return texts;
}

using scrub_candidates = std::vector<const repository_files::value_type*>;

/// Adds the files after `cursor` to `chosen` until they have a sixtieth of the bytes, or of the files. Each backup adds
/// small files, so a limit in bytes alone would let the requests grow with the number of backups.
void choose_scrub_slice(scrub_candidates candidates, std::string& cursor, std::set<std::string>& chosen) {
  constexpr std::size_t slices = 60, files_min = 8;
  std::uint64_t total = 0;
  for (const auto* file : candidates)
    total += file->second;
  const auto bytes_max = std::clamp(total / slices, std::uint64_t{64} << 20, std::uint64_t{4} << 30);
  const auto files_max = std::max(files_min, (candidates.size() + slices - 1) / slices);
  std::ranges::rotate(candidates,
                      std::ranges::find_if(candidates, [&](const auto* file) { return file->first > cursor; }));
  candidates.resize(std::min(candidates.size(), files_max));
  std::uint64_t bytes = 0;
  for (const auto* file : candidates) {
    if (bytes >= bytes_max) break;
    bytes += file->second;
    chosen.insert(cursor = file->first);
  }
}

constexpr auto repository_check_fields = [](auto& check, auto field) {
  field.write_only("time", api::format_micro_time(check.time));
  field("key", check.key_hash);
  field.write_only("problems", api::json::value_from(check.problems));
  field("corrupt", check.corrupt);
  field("failedDrills", check.failed_drills);
  field("cursor", check.cursor);
  field("scrubbed", check.scrubbed);
  field("partial", check.is_partial);
  field("leftovers", check.has_leftovers);
  field("prune", check.needs_prune);
  field("unreadable", check.unreadable);
  field.write_only("caveats", api::json::value_from(check.caveats));
  field("metadataCursor", check.metadata_cursor);
  field("recordCursor", check.record_cursor);
  field.write_only("files", api::json::array(check.inventory.begin(), check.inventory.end()));
};

} // namespace

std::string snapshot_file(const repository_files& files, const backup_entry& backup) {
  const auto prefix = "snapshots/" + backup.id;
  const auto found = files.lower_bound(prefix);
  return found != files.end() && found->first.starts_with(prefix) ? found->first : std::string();
}

std::string repository_check::encode() const {
  return api::json::serialize(api::encode_fields(*this, repository_check_fields));
}

std::optional<repository_check> repository_check::decode(std::string_view encoded) {
  const auto record = api::parse_or_null(encoded);
  const auto checked = api::parse_time(api::string_at(record, {"time"}));
  if (!checked || !api::array_at(record, {"files"})) return std::nullopt;
  auto check = api::decode_fields<repository_check>(record, repository_check_fields);
  check.time = *checked;
  check.problems = texts_by_backup(record, "problems");
  check.caveats = texts_by_backup(record, "caveats");
  if (!api::array_at(record, {"unreadable"})) {
    check.unreadable = std::exchange(check.corrupt, {});
    std::erase_if(check.problems, [](const auto& each) { return each.second != no_problem; });
  }
  for (const auto& each : api::list_at(record, {"files"}))
    check.inventory.push_back(each.is_int64() ? each.get_int64() : 0);
  std::ranges::sort(check.inventory);
  return check;
}

bool repository_check::has_passed(const std::string& id) const {
  const auto found = problems.find(id);
  return found != problems.end() && found->second == no_problem;
}

bool repository_check::forget_passed() {
  return std::erase_if(problems, [](const auto& each) { return each.second == no_problem; }) > 0;
}

void repository_check::set_inventory(const repository_files& files) {
  inventory = inventory_of(files);
  for (auto* names : {&corrupt, &unreadable})
    std::erase_if(*names, [&](const std::string& name) { return !files.contains(name); });
}

bool repository_check::has_lost(const repository_files& files) const {
  return !std::ranges::includes(inventory_of(files), inventory);
}

bool repository_check::has_gained(const repository_files& files) const {
  return !std::ranges::includes(inventory, inventory_of(files));
}

bool repository_check::includes(const repository_files::value_type& file) const {
  return !is_in_inventory(file.first) || std::ranges::binary_search(inventory, inventory_fingerprint(file));
}

bool repository_check::covers(const backup_list& backups) const {
  return std::ranges::all_of(backups, [&](const backup_entry& each) { return problems.contains(each.id); });
}

void repository_check::apply(backup_list& backups, const repository_files& files,
                             std::string_view current_key_hash) const {
  // If a backup is missing from the check, a job has run since then, and it may have replaced files.
  const bool is_incomplete = has_lost(files), is_current = covers(backups);
  for (auto& backup : backups) {
    const auto result = problems.find(backup.id);
    const bool was_checked = result != problems.end();
    const bool is_verified = was_checked && !is_incomplete && unreadable.empty();
    backup.health = is_verified ? backup_health::verified : backup_health::unverified;
    backup.verified = was_checked ? std::optional(time) : std::nullopt;
    backup.problem = unreadable.empty() ? "" : "the destination did not deliver the file " + *unreadable.begin();
    if (current_key_hash.empty() || (was_checked && key_hash != current_key_hash))
      backup.set_damaged("its key is not in the Secret kube-system/troupe-volume-backup-key");
    else if (!files.contains("config") || snapshot_file(files, backup).empty())
      backup.set_damaged("its snapshot or the repository's config is missing");
    else if (was_checked && !result->second.empty())
      backup.set_damaged(result->second);
    else if (failed_drills.contains(backup.id))
      backup.set_damaged("a drill or a restore of it failed; 'troupe backup verify' tries again");
    else if (is_incomplete && is_current)
      backup.set_damaged("files of its repository were deleted or truncated");
  }
}

std::set<std::string> repository_check::next_scrub(const repository_files& files, scrub_scope scope) {
  std::set<std::string> chosen;
  if (scope == scrub_scope::none) return chosen;
  scrub_candidates data, metadata, damaged;
  for (const auto& file : files) {
    if (unreadable.contains(file.first)) chosen.insert(file.first);
    if (content_hash_in(file.first).empty()) continue;
    const bool is_data = file.first.starts_with("data/");
    if (scope == scrub_scope::all || (!is_data && (scope == scrub_scope::metadata || !includes(file))))
      chosen.insert(file.first);
    else if (corrupt.contains(file.first))
      damaged.push_back(&file);
    else
      (is_data ? data : metadata).push_back(&file);
  }
  if (scope != scrub_scope::rotating) return chosen;
  // The user may have put an intact copy back.
  auto damaged_cursor = cursor;
  choose_scrub_slice(std::move(damaged), damaged_cursor, chosen);
  choose_scrub_slice(std::move(data), cursor, chosen);
  choose_scrub_slice(std::move(metadata), metadata_cursor, chosen);
  return chosen;
}

void repository_check::expire_records(const backup_list& backups, scrub_scope scope) {
  std::erase_if(caveats,
                [&](const auto& each) { return std::ranges::count(backups, each.first, &backup_entry::id) == 0; });
  if (scope == scrub_scope::metadata || scope == scrub_scope::all) caveats.clear();
  if (scope != scrub_scope::rotating || caveats.empty()) return;
  auto next = caveats.upper_bound(record_cursor);
  if (next == caveats.end()) next = caveats.begin();
  record_cursor = next->first;
  caveats.erase(next);
}

} // namespace troupe::policies::cluster
