#include "policies/backup/interface/backup_history.hpp"
#include "policies/api/json.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <limits>
#include <utility>

namespace troupe::policies::cluster {

backup_lineage backup_lineage::child(std::uint32_t random, std::optional<api::time_point> backup_taken) const {
  backup_lineage next{fmt::format("{:08x}", random), ancestors, backup_taken};
  next.ancestors.insert(next.ancestors.begin(), id);
  return next;
}

bool backup_lineage::includes(std::string_view other) const {
  return other == id || std::ranges::count(ancestors, other) > 0;
}

std::string backup_lineage::encode() const {
  api::json::object record{{"id", id}, {"ancestors", api::json::array(ancestors.begin(), ancestors.end())}};
  if (restored_from) record["restoredFrom"] = api::format_time(*restored_from);
  return api::json::serialize(record);
}

error_or<backup_lineage> backup_lineage::decode(std::string_view encoded) {
  const auto record = api::parse_or_null(encoded);
  backup_lineage lineage{std::string(api::string_at(record, {"id"})), api::strings_at(record, {"ancestors"}),
                         api::parse_time(api::string_at(record, {"restoredFrom"}))};
  if (lineage.id == initial_lineage || is_restored_lineage(lineage.id)) return lineage;
  return failure(fmt::format("the key {} does not contain a lineage", backup_lineage_key));
}

bool is_restored_lineage(std::string_view id) { return id.size() == 8 && std::ranges::all_of(id, text::is_hex); }

std::string lineage_suffix(std::string_view id) { return id == initial_lineage ? "" : fmt::format("_{}", id); }

void backup_entry::set_damaged(std::string reason) {
  health = backup_health::damaged;
  problem = std::move(reason);
}

std::string backup_entry::name_suffix() const {
  return (sequence == taken.time_since_epoch().count() ? "" : fmt::format("_s{}", sequence)) + lineage_suffix(lineage);
}

void backup_entry::read_name_suffix(std::string_view suffix) {
  sequence = taken.time_since_epoch().count();
  for (const auto field : text::split(suffix, '_')) {
    if (field.starts_with('s')) sequence = text::leading_number<std::int64_t>(field.substr(1));
    if (is_restored_lineage(field)) lineage = field;
  }
  // A name with a larger number does not round-trip, so `next_sequence` cannot overflow.
  sequence = std::min(sequence, std::numeric_limits<std::int64_t>::max() / 2);
}

void sort_backups(backup_list& backups) { std::ranges::stable_sort(backups, {}, &backup_entry::sequence); }

std::int64_t next_sequence(const backup_list& existing, api::time_point now) {
  return std::max(now.time_since_epoch().count(), existing.empty() ? 0 : existing.back().sequence + 1);
}

backup_list backups_of(const backup_list& all, std::string_view lineage, std::string_view source) {
  backup_list found;
  for (const auto& each : all)
    if (each.lineage == lineage && (source.empty() || each.source == source)) found.push_back(each);
  return found;
}

std::optional<backup_entry> newest_usable(const backup_list& history) {
  for (auto each = history.rbegin(); each != history.rend(); ++each)
    if (!each->is_damaged()) return *each;
  return std::nullopt;
}

bool is_from_the_future(api::time_point time, api::time_point now) { return time > now + std::chrono::minutes(5); }

bool is_older_than(api::time_point time, api::duration age, api::time_point now) {
  return is_from_the_future(time, now) || std::chrono::abs(now - time) >= age;
}

std::optional<api::time_point> last_success(const backup_list& history, api::time_point now) {
  const auto newest = newest_usable(history);
  if (!newest || is_from_the_future(newest->taken, now)) return std::nullopt;
  return newest->taken;
}

bool is_backup_due(const backup_list& history, api::duration interval, api::time_point now) {
  return history.empty() || history.back().is_damaged() || is_older_than(history.back().taken, interval, now);
}

std::optional<backup_entry> default_backup(const backup_list& candidates, const backup_lineage& own) {
  auto lineages = own.ancestors;
  lineages.insert(lineages.begin(), own.id);
  std::optional<backup_entry> damaged;
  for (const auto& lineage : lineages) {
    const auto history = backups_of(candidates, lineage);
    if (auto usable = newest_usable(history)) return usable;
    if (!damaged && !history.empty()) damaged = history.back();
  }
  return damaged;
}

std::optional<backup_entry> default_backup_by_name(backup_list candidates, const backup_lineage& own) {
  auto all = candidates;
  for (auto& each : all)
    each.health = backup_health::unverified;
  const auto uid = default_backup(all, own).value_or(backup_entry()).source;
  std::erase_if(candidates, [&](const backup_entry& each) { return each.source != uid; });
  return default_backup(candidates, own);
}

bool is_superseded(const backup_entry& backup, const backup_list& all, std::string_view own) {
  const auto last = backup.claim.name.empty() ? backup : backups_of(all, backup.lineage, backup.source).back();
  return std::ranges::any_of(all, [&](const backup_entry& each) {
    return each.lineage == own && each.sequence >= last.sequence && (each.bytes > 0 || last.bytes == 0) &&
           each.is_verified() && each.caveat.empty() && each.claim == backup.claim &&
           (backup.claim.name.empty() || each.source == backup.source);
  });
}

} // namespace troupe::policies::cluster
