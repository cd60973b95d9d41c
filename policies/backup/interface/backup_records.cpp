#include "policies/backup/interface/backup_records.hpp"
#include "policies/api/json_fields.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

constexpr auto last_backup_fields = [](auto& record, auto field) {
  field("sequence", record.sequence);
  field("time", record.time);
  field("location", record.location);
  field("hook", record.needs_hook);
};

constexpr auto restored_claims_fields = [](auto& claims, auto field) { field("uids", claims.uids); };

constexpr auto unrecorded_damage_fields = [](auto& damage, auto field) { field("backups", damage.backups); };

} // namespace

std::string encode_verification(const backup_entry& backup) {
  api::json::object record{{"time", api::format_micro_time(backup.verified.value())},
                           {"bytes", backup.bytes},
                           {"keyRevision", backup.key_revision}};
  if (backup.is_damaged()) {
    record["problem"] = backup.problem;
    record["failedDrill"] = backup.failed_drill;
  }
  return api::json::serialize(record);
}

void apply_verification(std::string_view encoded, backup_entry& backup) {
  const auto record = api::parse_or_empty(encoded);
  backup.verified = api::parse_time(api::string_at(record, {"time"}));
  if (!backup.verified) return;
  backup.health = backup_health::verified;
  if (api::int_at(record, {"bytes"}) != backup.bytes) backup.set_damaged("its size has changed");
  backup.key_revision = api::int_at(record, {"keyRevision"});
  backup.failed_drill = api::bool_at(record, {"failedDrill"});
  if (record.contains("problem")) backup.set_damaged(std::string(api::string_at(record, {"problem"})));
}

std::string last_backup_record::encode() const {
  return api::json::serialize(api::encode_fields(*this, last_backup_fields));
}

std::optional<last_backup_record> last_backup_record::decode(std::string_view encoded) {
  const auto document = api::parse_or_empty(encoded);
  if (document.empty()) return std::nullopt;
  return api::decode_fields<last_backup_record>(document, last_backup_fields);
}

std::optional<std::string> last_backup_record::missing_from(const backup_list& index,
                                                            const api::object_key& claim) const {
  const auto is_as_new = [&](const backup_entry& each) { return each.sequence >= sequence && each.claim == claim; };
  if (std::ranges::any_of(index, is_as_new)) return std::nullopt;
  return fmt::format("the last backup of {} went to {} at {}, but is not in this destination",
                     claim.name.empty() ? "the cluster" : claim.text(), location, time);
}

bool last_backup_record::is_obsolete(const backup_list& index, const api::object_key& claim,
                                     std::string_view destination, api::time_point now) const {
  if (std::ranges::count(index, claim, &backup_entry::claim) > 0) return false;
  // Another host, or a former destination, may still have the backups.
  constexpr std::chrono::days other_destination_age_max{30};
  return location == destination || now - api::parse_time(time).value_or(api::time_point()) > other_destination_age_max;
}

void restored_claims::add(const std::string& uid) {
  constexpr std::size_t uids_max = 1000;
  std::erase(uids, uid);
  uids.push_back(uid);
  if (uids.size() > uids_max) uids.erase(uids.begin());
}

bool restored_claims::contains(std::string_view uid) const { return std::ranges::count(uids, uid) > 0; }

std::string restored_claims::encode() const {
  return api::json::serialize(api::encode_fields(*this, restored_claims_fields));
}

restored_claims restored_claims::decode(std::string_view encoded) {
  return api::decode_fields<restored_claims>(api::parse_or_empty(encoded), restored_claims_fields);
}

std::string unrecorded_damage::name_of(const backup_entry& backup, std::string_view location) {
  // The directory and the bucket have cluster backups with the same ID.
  return backup.claim.name.empty() ? std::string(location) + backup.id : backup.id;
}

std::string unrecorded_damage::encode() const {
  constexpr std::ptrdiff_t backups_max = 1000;
  unrecorded_damage newest;
  newest.backups.assign(backups.end() - std::min(std::ssize(backups), backups_max), backups.end());
  return api::json::serialize(api::encode_fields(newest, unrecorded_damage_fields));
}

unrecorded_damage unrecorded_damage::decode(std::string_view encoded) {
  return api::decode_fields<unrecorded_damage>(api::parse_or_empty(encoded), unrecorded_damage_fields);
}

bool unrecorded_damage::changes(const backup_list& listed, std::string_view location) const {
  return std::ranges::any_of(listed, [&](const backup_entry& each) {
    return !each.is_damaged() && std::ranges::count(backups, name_of(each, location)) > 0;
  });
}

void unrecorded_damage::apply(backup_list& listed, std::string_view location) const {
  for (auto& each : listed)
    if (std::ranges::count(backups, name_of(each, location)) > 0)
      each.set_damaged("the destination could not record the failed check; fix it, and run 'troupe backup verify'");
}

} // namespace troupe::policies::cluster
