#include "actors/backup/interface/cluster_backups.hpp"
#include "actors/volumes/node_session.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

/// One run of `troupe backup verify`. A drill writes to the destination only to record damage.
struct backup_verifier {
  /// Returns the backups of one PVC, or of the cluster, to verify. A drill takes only the one that a restore would use.
  [[nodiscard]] backup_list choose(const backup_list& candidates);
  api::json::object& add(const backup_entry& backup, const object_store& store);
  task<> verify_cluster(archive& place);
  task<> verify_repository(node_session& session, const backup_entry& backup, api::json::object volume);
  task<> verify_on_node(const backup_entry& backup, const std::vector<local_claim>& claims);
  task<> verify_volumes(api::object_key scope);

  const volume_operation& operation;
  bool is_drill;
  policies::cluster::backup_lineage lineage{};
  volume_destination destination{};
  operation_report report{};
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

api::json::object& backup_verifier::add(const backup_entry& backup, const object_store& store) {
  if (backup.is_damaged())
    report.errors.emplace_back(
        fmt::format("{}: backup {} is damaged: {}", subject_of(backup), backup.id, backup.problem));
  return report.items.emplace_back(describe_backup(backup, store)).as_object();
}

task<> backup_verifier::verify_cluster(archive& place) {
  const cluster_backups files(place, operation.settings.cluster_id);
  const auto key = co_await read_backup_key(operation);
  auto backups = choose(files.list());
  if (backups.empty()) throw command_error(place.location() + " has no backup; run 'troupe backup create'");
  for (auto& backup : backups) {
    operation.progress("verifying " + place.location() + backup.id);
    files.verify(backup, operation.env->now());
    // The schedule may have deleted it meanwhile.
    if (!is_drill && backup.is_damaged() && !place.list_top_level(backup.id).contains(backup.id)) {
      backup.verified.reset();
      continue;
    }
    drill_result drilled;
    if (is_drill && !backup.is_damaged())
      unwrap(place.stream(backup.id, [&](const storage::backup::reader::source& from) {
        drilled = operation.settings.host->drill(from);
        return error_or<>();
      }));
    if (!drilled.problem.empty()) {
      backup.set_damaged(drilled.problem);
      backup.failed_drill = true;
    }
    auto& row = add(backup, place);
    if (is_drill) row["restored"] = !backup.is_damaged();
    if (!is_drill || backup.is_damaged()) continue;
    row["keys"] = drilled.keys;
    if (!key.empty() && drilled.volume_key != key)
      throw command_error(backup.id + " lacks the key of the volume backups; run 'troupe backup create'");
  }
  for (const auto& backup : backups)
    if (backup.verified && backup.lineage == lineage.id && (!is_drill || backup.is_damaged())) files.record(backup);
}

task<> backup_verifier::verify_repository(node_session& session, const backup_entry& backup, api::json::object volume) {
  volume_repository repository(destination, backup, std::move(volume));
  constexpr const char* too_old = "its node runs a release that cannot verify backups; upgrade it";
  if (!is_drill) {
    co_await report.attempt(subject_of(backup), repository.verify(session, scrub_scope::all));
    for (const auto& each : repository.backups())
      add(each, *destination.store);
    if (repository.is_partly_checked()) throw command_error(too_old);
    co_return;
  }
  // A backup may have finished while this operation waited for the node.
  const auto newest = newest_usable(repository.backups()).value_or(backup);
  api::json::array volumes;
  volumes.push_back(repository.restore_job(newest));
  const auto results = co_await session.run("drill", volumes);
  if (results.empty()) throw command_error(too_old);
  std::string error(api::string_at(results[0], {"error"}));
  if (error.empty() && destination.saved_claim(newest).empty()) error = "its file in the index is corrupt";
  if (!error.empty()) co_await report.attempt(subject_of(backup), repository.record_failed_drill(session, newest.id));
  const auto current = std::ranges::find(repository.backups(), newest.id, &backup_entry::id);
  add(current == repository.backups().end() ? newest : *current, *destination.store)["restored"] = error.empty();
  if (!error.empty()) throw command_error(fmt::format("backup {} cannot be restored: {:.500}", newest.id, error));
}

task<> backup_verifier::verify_on_node(const backup_entry& backup, const std::vector<local_claim>& claims) {
  const auto placement = co_await place_jobs(operation, destination, claims, backup);
  if (placement.node.empty()) throw command_error("its node is not connected, and this host runs no kubelet");
  node_session session(operation, *destination.store, placement.node, backup.claim.text());
  co_await session.hold(verify_repository(session, backup, placement.volume));
}

task<> backup_verifier::verify_volumes(api::object_key scope) {
  destination = co_await open_volume_destination(operation, destination_use::read);
  const auto found = co_await find_local_claims(operation.api_client(), scope.ns);
  std::map<std::string, backup_list, std::less<>> by_uid;
  for (const auto& each : destination.list(scope, &report.warnings))
    if (lineage.includes(each.lineage)) by_uid[each.source].push_back(each);
  for (const auto& each : by_uid) {
    const auto backup = choose(each.second).back();
    co_await report.attempt(subject_of(backup), verify_on_node(backup, found.claims));
  }
  for (const auto& each : found.claims)
    if ((scope.name.empty() ? each.selected : each.claim->name() == scope.name) && !by_uid.contains(each.claim->uid()))
      report.errors.emplace_back(each.claim->key().text() + " has no backup; run 'troupe backup create'");
  if (scope.name.empty())
    for (const auto& name : found.left_out())
      report.warnings.emplace_back(name + " gets no scheduled backups; see 'troupe backup status'");
}

std::string damage_name_of(const api::json::value& row) {
  return std::string(api::string_at(row, {"location"}, api::string_at(row, {"id"})));
}

bool is_damaged_row(const api::json::value& row) { return api::string_at(row, {"state"}) == "Damaged"; }

/// A failing disk often corrupts files and then becomes read-only, so its own record still shows them as verified.
task<> remember_unrecorded_damage(volume_operation& operation, api::json::object request,
                                  const operation_report& report) {
  const auto known = destinations_of(operation);
  auto names = co_await known.unrecorded_damage();
  std::size_t checked_again = 0;
  std::set<std::string> damaged;
  for (const auto& row : report.items) {
    // After an error, a row may only repeat the outdated record.
    if (report.errors.empty() || is_damaged_row(row)) checked_again += std::erase(names, damage_name_of(row));
    if (is_damaged_row(row)) damaged.insert(damage_name_of(row));
  }
  if (checked_again > 0) co_await known.set_unrecorded_damage(names);
  if (damaged.empty()) co_return;

  const auto listing = co_await list_backups(operation, request);
  const auto listed_rows = api::list_at(listing, {"items"});
  const auto before = names.size();
  for (const auto& row : listed_rows)
    if (!is_damaged_row(row) && damaged.contains(damage_name_of(row))) names.push_back(damage_name_of(row));
  if (names.size() > before) co_await known.set_unrecorded_damage(names);
}

} // namespace

task<api::json::object> verify_backups(volume_operation& operation, api::json::object request) {
  const auto scope = requested_claims(request);
  const auto known = destinations_of(operation);
  backup_verifier verifier{operation, api::bool_at(request, {"restore"})};
  verifier.lineage = co_await known.lineage();
  auto& report = verifier.report;
  if (scope.ns.empty()) {
    const auto opened = co_await known.open_all(destination_use::read, report.errors);
    for (const auto& place : opened)
      co_await report.attempt("cluster", verifier.verify_cluster(*place));
  }
  co_await report.attempt("", verifier.verify_volumes(scope));
  co_await report.attempt("", remember_unrecorded_damage(operation, request, report));
  if (report.items.empty() && report.errors.empty())
    throw command_error("there is no such backup; see 'troupe backup list'");
  co_return report.result();
}

} // namespace troupe::actors::backup
