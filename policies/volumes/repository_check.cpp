#include "policies/volumes/repository_check.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

namespace {

/// Returns the hash after which restic named a lasting file. A file server may add files of its own.
std::string_view content_hash_in(std::string_view name) {
  const auto hash = name.substr(name.rfind('/') + 1);
  const bool is_lasting = hash.size() == 64 && std::ranges::all_of(hash, text::is_hex) && !name.starts_with("locks/");
  return is_lasting ? hash : std::string_view();
}

std::vector<std::int64_t> inventory_of(const repository_files& files) {
  std::vector<std::int64_t> inventory;
  for (const auto& [name, size] : files) {
    if (name != "config" && content_hash_in(name).empty()) continue;
    // The path also counts, because restic does not find a file that was moved.
    auto fingerprint = size;
    for (const char each : name)
      fingerprint = (fingerprint * 131) + static_cast<unsigned char>(each);
    inventory.push_back(static_cast<std::int64_t>(fingerprint % (std::uint64_t{1} << 53)));
  }
  std::ranges::sort(inventory);
  return inventory;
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
  for (const auto& each : api::object_or_empty(record, {"problems"}))
    if (const auto* problem = each.value().if_string()) check.problems.emplace(each.key(), problem->c_str());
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
  std::erase_if(corrupt, [&](const std::string& name) { return !files.contains(name); });
}

bool repository_check::has_lost(const repository_files& files) const {
  return !std::ranges::includes(inventory_of(files), inventory);
}

bool repository_check::has_gained(const repository_files& files) const {
  return !std::ranges::includes(inventory, inventory_of(files));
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
    backup.health = was_checked && !is_incomplete ? backup_health::verified : backup_health::unverified;
    backup.verified = was_checked ? std::optional(time) : std::nullopt;
    if (current_key_hash.empty() || (was_checked && key_hash != current_key_hash))
      backup.set_damaged("its key is not in the Secret kube-system/troupe-volume-backup-key");
    else if (!files.contains("config") || snapshot_file(files, backup).empty())
      backup.set_damaged("its snapshot or the repository's config is missing");
    else if (was_checked && !result->second.empty())
      backup.set_damaged(result->second);
    else if (failed_drills.contains(backup.id))
      backup.set_damaged("a drill could not restore it");
    else if (is_incomplete && is_current)
      backup.set_damaged("files of its repository were deleted or truncated");
  }
}

std::set<std::string> repository_check::next_scrub(const repository_files& files, scrub_scope scope) {
  std::set<std::string> chosen;
  if (scope == scrub_scope::none) return chosen;
  std::vector<const repository_files::value_type*> data;
  std::uint64_t total = 0;
  for (const auto& file : files) {
    if (content_hash_in(file.first).empty()) continue;
    total += file.second;
    if (scope == scrub_scope::all || !file.first.starts_with("data/"))
      chosen.insert(file.first);
    else if (scope == scrub_scope::rotating)
      data.push_back(&file);
  }
  std::ranges::rotate(data, std::ranges::find_if(data, [&](const auto* file) { return file->first > cursor; }));
  const auto budget = std::clamp(total / 60, std::uint64_t{64} << 20, std::uint64_t{4} << 30);
  std::uint64_t bytes = 0;
  for (const auto* file : data) {
    if (bytes >= budget) break;
    bytes += file->second;
    chosen.insert(cursor = file->first);
  }
  return chosen;
}

} // namespace troupe::policies::cluster
