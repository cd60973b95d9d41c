#include "actors/backup/interface/cluster_backups.hpp"
#include "actors/volumes/node_session.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/volumes/damage_tracking.hpp"
#include <fmt/format.h>
#include <utility>

namespace troupe::actors::backup {

namespace {

/// One run of `troupe backup verify`. A drill writes to the destination only to record a change of health.
struct backup_verifier {
  /// Returns the backups of one PVC, or of the cluster, to verify. A drill takes only the one that a restore would use.
  [[nodiscard]] backup_list choose(const backup_list& candidates);
  backup_item& add(const backup_entry& backup, const object_store& store);
  /// Sets the backup's health. It stays unverified if the backup was deleted meanwhile.
  drill_result read_cluster_backup(archive& place, backup_entry& backup) const;
  task<> verify_cluster_backup(archive& place, backup_entry backup, bool is_newest, std::string key);
  task<> verify_cluster(archive& place);
  task<> verify_repository(node_session& session, const backup_entry& backup, job_target target);
  task<> verify_on_node(const backup_entry& backup, const std::vector<local_claim>& claims);
  task<> verify_volumes(api::object_key scope);

  const volume_operation& operation;
  bool is_drill;
  policies::cluster::backup_lineage lineage{};
  volume_destination destination{};
  command_report report{};
};

std::string subject_of(const backup_entry& backup) {
  return backup.claim.name.empty() ? "cluster" : backup.claim.text();
}

backup_list backup_verifier::choose(const backup_list& candidates) {
  auto own = backups_of(candidates, lineage.id);
  if (!is_drill && !own.empty()) return own;
  const auto chosen = default_backup(candidates, lineage);
  if (!chosen) return {};
  if (!own.empty() && own.back().id != chosen->id)
    report.errors.emplace_back(
        fmt::format("{}: the newest backup is damaged: {}", subject_of(own.back()), own.back().problem));
  return {*chosen};
}

backup_item& backup_verifier::add(const backup_entry& backup, const object_store& store) {
  if (backup.is_damaged())
    report.errors.emplace_back(
        fmt::format("{}: backup {} is damaged: {}", subject_of(backup), backup.id, backup.problem));
  return std::get<backup_item>(report.items.emplace_back(backup_item{backup, store.location()}));
}

drill_result backup_verifier::read_cluster_backup(archive& place, backup_entry& backup) const {
  // The cause of a failed drill may be gone, and only another drill can show that.
  const bool drills = std::exchange(backup.failed_drill, false) || is_drill;
  cluster_backups(place, operation.settings.cluster_id).verify(backup, operation.env->now());
  // The schedule may have deleted it meanwhile.
  if (!is_drill && backup.is_damaged() && !place.list_top_level(backup.id).contains(backup.id)) backup.verified.reset();
  drill_result drilled;
  if (!drills || backup.is_damaged()) return drilled;
  unwrap(place.stream(backup.id, [&](const storage::backup::reader::source& from) {
    drilled = operation.settings.host->drill(from);
    return error_or<>();
  }));
  backup.failed_drill = !drilled.problem.empty();
  if (backup.failed_drill) backup.set_damaged(drilled.problem);
  return drilled;
}

task<> backup_verifier::verify_cluster_backup(archive& place, backup_entry backup, bool is_newest, std::string key) {
  const cluster_backups files(place, operation.settings.cluster_id);
  const bool is_own = backup.lineage == lineage.id, was_verified = backup.is_verified();
  operation.progress("verifying " + place.location() + backup.id);
  drill_result drilled;
  try {
    drilled = read_cluster_backup(place, backup);
  } catch (const destination_unavailable& error) {
    report.errors.emplace_back(fmt::format("cluster: {}", error.what()));
    // Retention waits until it can read an unverified backup, so an older one that is archived keeps its result.
    if (is_own && is_newest && was_verified) files.forget_verification(backup);
    co_return;
  }
  if (!backup.verified) co_return;
  auto& item = add(backup, place);
  if (is_drill) item.passed_drill = !backup.is_damaged();
  if (is_drill && !backup.is_damaged()) item.keys = drilled.keys;
  if (is_own && (!is_drill || backup.is_damaged() || !was_verified)) files.record(backup);
  if (is_drill && !backup.is_damaged() && !key.empty() && drilled.volume_key != key)
    throw command_error(backup.id + " lacks the key of the volume backups; run 'troupe backup create'");
}

task<> backup_verifier::verify_cluster(archive& place) {
  const auto key = co_await read_backup_key(operation);
  const auto backups = choose(cluster_backups(place, operation.settings.cluster_id).list());
  if (backups.empty()) throw command_error(place.location() + " has no backup; run 'troupe backup create'");
  for (const auto& each : backups)
    co_await attempt_step(report, "cluster", verify_cluster_backup(place, each, &each == &backups.back(), key));
}

task<> backup_verifier::verify_repository(node_session& session, const backup_entry& backup, job_target target) {
  volume_repository repository(destination, backup, std::move(target));
  constexpr const char* too_old = "its node runs a release that cannot verify backups; upgrade it";
  if (!is_drill) {
    co_await attempt_step(report, subject_of(backup), repository.verify(session, scrub_scope::all));
    co_await attempt_step(report, subject_of(backup), repository.repeat_failed_drills(session));
    for (const auto& each : repository.backups())
      add(each, *destination.store);
    if (repository.is_partly_checked()) throw command_error(too_old);
    co_return;
  }
  // A backup may have finished while this operation waited for the node.
  const auto newest = newest_usable(repository.backups()).value_or(backup);
  const auto outcome = co_await repository.drill(session, newest);
  if (!outcome) throw command_error(too_old);
  const auto& error = *outcome;
  if (!repository.recording_error().empty())
    report.errors.push_back(fmt::format("{}: {}", subject_of(backup), repository.recording_error()));
  const auto current = std::ranges::find(repository.backups(), newest.id, &backup_entry::id);
  add(current == repository.backups().end() ? newest : *current, *destination.store).passed_drill = error.empty();
  if (!error.empty()) throw command_error(fmt::format("backup {} cannot be restored: {:.500}", newest.id, error));
}

task<> backup_verifier::verify_on_node(const backup_entry& backup, const std::vector<local_claim>& claims) {
  const auto placement = co_await place_jobs(operation, destination, claims, backup);
  if (placement.node.empty()) throw command_error("its node is not connected, and this host runs no kubelet");
  node_session session(operation, *destination.store, placement.node,
                       {policies::cluster::job_class::regular, backup.claim.ns, {backup.claim.name}});
  co_await session.hold([&] { return verify_repository(session, backup, placement.target); });
}

task<> backup_verifier::verify_volumes(api::object_key scope) {
  destination = co_await open_volume_destination(operation, destination_use::restore);
  const auto found = co_await find_local_claims(operation.api_client(), scope.ns);
  std::map<std::string, backup_list, std::less<>> by_uid;
  for (const auto& each : destination.list(scope, &report.warnings))
    if (lineage.includes(each.lineage)) by_uid[each.source].push_back(each);
  for (const auto& each : by_uid) {
    const auto backup = choose(each.second).back();
    co_await attempt_step(report, subject_of(backup), verify_on_node(backup, found.claims));
  }
  for (const auto& each : found.claims)
    if ((scope.name.empty() ? each.selected : each.claim->name() == scope.name) && !by_uid.contains(each.claim->uid()))
      report.errors.emplace_back(each.claim->key().text() + " has no backup; run 'troupe backup create'");
  if (scope.name.empty())
    for (const auto& name : found.left_out())
      report.warnings.emplace_back(name + " gets no scheduled backups; see 'troupe backup status'");
}

task<> remember_unrecorded_damage(volume_operation& operation, api::object_key scope,
                                  const command_report& verification) {
  const auto known = destinations_of(operation);
  auto damage = co_await known.unrecorded_damage();
  if (forget_checked_backups(damage, verification)) co_await known.set_unrecorded_damage(damage);
  if (std::ranges::none_of(verification.backups(), &backup_entry::is_damaged, &backup_item::backup)) co_return;
  const policies::cluster::list_request request{scope};
  const auto listing = co_await list_backups(operation, request);
  if (add_unrecorded_backups(damage, verification, listing)) co_await known.set_unrecorded_damage(damage);
}

} // namespace

task<command_report> verify_backups(volume_operation& operation, policies::cluster::verify_request request) {
  const auto& scope = request.scope;
  const auto known = destinations_of(operation);
  backup_verifier verifier{operation, request.is_drill};
  verifier.lineage = co_await known.lineage();
  auto& report = verifier.report;
  if (scope.ns.empty()) {
    const auto opened = co_await known.open_all(destination_use::restore, report.errors);
    for (const auto& place : opened)
      co_await attempt_step(report, "cluster", verifier.verify_cluster(*place));
  }
  co_await attempt_step(report, "", verifier.verify_volumes(scope));
  co_await attempt_step(report, "", remember_unrecorded_damage(operation, scope, report));
  if (report.items.empty() && report.errors.empty())
    throw command_error("there is no such backup; see 'troupe backup list'");
  co_return report;
}

} // namespace troupe::actors::backup
