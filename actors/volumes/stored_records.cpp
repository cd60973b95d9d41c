#include "actors/volumes/stored_records.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

task<> add_unrecorded_damage(const volume_operation& operation, const object_store& place, backup_list& backups) {
  const auto known = destinations_of(operation);
  const auto damage = co_await known.unrecorded_damage();
  damage.apply(backups, place.location());
}

task<> record_known_damage(const volume_operation& operation, const volume_destination& destination,
                           volume_repository& repository, repository_jobs& jobs) {
  const auto known = destinations_of(operation);
  auto damage = co_await known.unrecorded_damage();
  const auto location = destination.store->location();
  if (!damage.changes(repository.backups(), location)) co_return;
  try {
    // This fails before the long read if the destination is still read-only.
    const auto check = check_file(repository.backups().back(), destination.lineage.id);
    destination.store->write(check, destination.store->read(check, 0, 0).value_or(""));
    co_await repository.verify(jobs, scrub_scope::all);
  } catch (const destination_full& error) {
    // The caller's retention may free the space.
    spdlog::warn("volume_backup: damage_not_recorded error={:?}", std::string(error.what()));
    co_return;
  }
  damage = co_await known.unrecorded_damage();
  for (const auto& each : repository.backups())
    std::erase(damage.backups, policies::cluster::unrecorded_damage::name_of(each, location));
  co_await known.set_unrecorded_damage(damage);
}

task<> delete_unused_records(const volume_operation& operation, const volume_destination& destination) {
  const auto known = destinations_of(operation);
  // The records are read first, so that a PVC or a backup that is created meanwhile keeps its record.
  auto records = co_await known.last_backups();
  if (records.empty()) co_return;
  const auto claims = co_await list_table(operation.api_client(), claims_path, "");
  std::erase_if(records, [&](const auto& each) { return claims.find(each.claim) != nullptr; });
  if (records.empty()) co_return;
  const auto index = destination.index({});
  for (const auto& each : records)
    if (each.record.is_obsolete(index, each.claim, destination.store->location(), operation.env->now()))
      co_await known.forget_last_backup(each);
}

} // namespace troupe::actors::backup
