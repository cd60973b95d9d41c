#include "actors/backup/interface/cluster_backups.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/stored_records.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/backup/interface/retirement.hpp"
#include "policies/framework/health/problems/backup_degraded.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <span>

namespace troupe::actors::backup {

namespace {

/// The backups of all lineages in one place.
struct listed_place {
  std::shared_ptr<object_store> store;
  backup_list backups;
  std::function<void(const backup_entry&)> remove;
};

task<> list_volume_place(const volume_operation& operation, api::object_key scope, command_report& report,
                         std::vector<listed_place>& places) {
  const auto destination = co_await open_volume_destination(operation, destination_use::read);
  places.push_back({destination.store, destination.list(scope, &report.warnings),
                    [destination](const backup_entry& backup) { destination.remove_repository(backup); }});
}

task<std::vector<listed_place>> list_places(const volume_operation& operation, api::object_key scope,
                                            command_report& report) {
  std::vector<listed_place> places;
  if (scope.ns.empty()) {
    const auto known = destinations_of(operation);
    const auto opened = co_await known.open_all(destination_use::read, report.errors);
    for (const auto& place : opened) {
      const cluster_backups files(*place, operation.settings.cluster_id);
      places.push_back({place, files.list(), [files](const backup_entry& backup) { files.remove(backup); }});
    }
  }
  co_await attempt_step(report, "", list_volume_place(operation, scope, report, places));
  for (auto& place : places)
    co_await add_unrecorded_damage(operation, *place.store, place.backups);
  co_return places;
}

policies::cluster::survived_loss survived_by_volume(const schedule_config& settings, const api::object& volume,
                                                    const api::object_table& nodes) {
  const std::string name(policies::volumes::node_of(volume));
  std::vector<std::string> addresses;
  if (const auto node = nodes.find({"", name}))
    for (const auto each : corev1::node(*node).status().addresses())
      addresses.emplace_back(each.address());
  const auto path = std::filesystem::path("volumes") / policies::volumes::handle_of(volume);
  return settings.host->survives(name == settings.node_name ? path.string() : "", addresses);
}

/// A deleted PVC has no row, but its backup may be the only copy of its data.
void warn_of_damaged_leftovers(std::map<std::string, backup_list> by_uid, const std::vector<local_claim>& claims,
                               const policies::cluster::backup_lineage& lineage, command_report& report) {
  for (const auto& each : claims)
    by_uid.erase(std::string(each.claim->uid()));
  for (const auto& each : by_uid)
    if (const auto backup = default_backup(each.second, lineage); backup && backup->is_damaged())
      report.warnings.emplace_back(
          fmt::format("the backups of the deleted PVC {} are damaged: {}", backup->claim.text(), backup->problem));
}

task<> report_volume_protection(const volume_operation& operation, policies::cluster::protection_facts facts,
                                command_report& report) {
  const auto found = co_await find_local_claims(operation.api_client(), "");
  const auto nodes = co_await list_table(operation.api_client(), nodes_path, "");
  auto claims = found.claims;
  claims.insert(claims.end(), found.unsupported.begin(), found.unsupported.end());

  std::map<std::string, backup_list> by_uid;
  try {
    const auto destination = co_await open_volume_destination(operation, destination_use::read);
    auto index = destination.list({}, &report.warnings);
    co_await add_unrecorded_damage(operation, *destination.store, index);
    for (const auto& each : index)
      by_uid[each.source].push_back(each);
    warn_of_damaged_leftovers(by_uid, claims, facts.lineage, report);
    std::vector<api::object_key> saved;
    for (const auto& each : found.claims)
      if (each.selected || by_uid.contains(std::string(each.claim->uid()))) saved.push_back(each.claim->key());
    co_await warn_of_other_backups(operation, index, saved, report);
  } catch (const std::runtime_error& error) {
    facts.error = error.what();
  }
  for (const auto& each : claims) {
    facts.backups = by_uid[std::string(each.claim->uid())];
    facts.selected = each.selected;
    facts.excluded = each.excluded;
    facts.supported = policies::volumes::is_local(*each.volume);
    facts.has_node = nodes.find({"", std::string(policies::volumes::node_of(*each.volume))}) != nullptr;
    if (!facts.backups.empty()) facts.survives = survived_by_volume(operation.settings, *each.volume, nodes);
    if (const auto last = default_backup(facts.backups, facts.lineage); last && !last->caveat.empty())
      report.warnings.emplace_back(fmt::format("in the last backup of {}, {}", last->claim.text(), last->caveat));
    else if (last && last->bytes == 0 && std::ranges::any_of(facts.backups, &backup_entry::bytes))
      report.warnings.emplace_back("the last backup of " + last->claim.text() + " is empty, but an older one has data");
    policies::cluster::protection_item item{.claim = each.claim->key(), .facts = facts, .now = operation.env->now()};
    if (facts.supported) item.node = policies::volumes::node_of(*each.volume);
    report.items.emplace_back(std::move(item));
  }
  report.warnings.insert(report.warnings.end(), found.errors.begin(), found.errors.end());
}

/// Returns whether it kept any backup.
bool retire_backups(const volume_operation& operation, const listed_place& place, std::string_view retired,
                    std::string_view own, bool keeps_newest, command_report& report) {
  const auto plan = plan_retirement(place.backups, retired, own, keeps_newest);
  for (const auto& backup : plan.deleted) {
    operation.progress("deleting backups of " + policies::cluster::retirement_subject(backup));
    place.remove(backup);
    report.items.emplace_back(backup_item{backup, place.store->location()});
  }
  report.warnings.insert(report.warnings.end(), plan.reasons_to_keep.begin(), plan.reasons_to_keep.end());
  return !plan.reasons_to_keep.empty();
}

} // namespace

bool has_volume_on_backup_disk(const schedule_config& settings, const std::vector<local_claim>& claims) {
  const api::object_table no_nodes; // Their addresses matter only for a bucket.
  return !settings.open_remote && std::ranges::any_of(claims, [&](const local_claim& each) {
    return each.selected &&
           survived_by_volume(settings, *each.volume, no_nodes) == policies::cluster::survived_loss::nothing;
  });
}

task<command_report> list_backups(volume_operation& operation, policies::cluster::list_request request) {
  const auto known = destinations_of(operation);
  const auto lineage = co_await known.lineage();
  command_report report;
  const auto places = co_await list_places(operation, request.scope, report);
  for (const auto& place : places)
    for (const auto& backup : place.backups)
      report.items.emplace_back(backup_item{backup, place.store->location()});
  report.lineage = lineage.id;
  co_return report;
}

task<command_report> report_protection(volume_operation& operation, policies::cluster::empty_request) {
  const auto& settings = operation.settings;
  const auto known = destinations_of(operation);
  policies::cluster::protection_facts common;
  common.lineage = co_await known.lineage();
  common.interval = settings.interval;
  auto facts = common;
  std::string location;
  command_report report;
  try {
    const auto place = co_await known.open_primary(destination_use::read);
    location = place->location();
    facts.backups = cluster_backups(*place, settings.cluster_id).list();
    co_await add_unrecorded_damage(operation, *place, facts.backups);
    facts.survives = settings.host->survives("store", {});
    const auto key = co_await read_backup_key(operation);
    facts.needs_key = !key.empty();
    const api::object_key cluster;
    const auto last = co_await known.last_backup(cluster);
    if (const auto warning = last ? last->missing_from(facts.backups, cluster) : std::nullopt)
      report.warnings.push_back(*warning);
  } catch (const std::runtime_error& error) {
    facts.error = error.what();
  }
  report.items.emplace_back(
      policies::cluster::protection_item{.node = settings.node_name, .facts = facts, .now = operation.env->now()});
  co_await attempt_step(report, "", report_volume_protection(operation, common, report));
  const auto has_unknown_disk = [](const auto& each) {
    const auto& item = std::get<policies::cluster::protection_item>(each);
    return item.facts.survives == policies::cluster::survived_loss::unknown &&
           assess_protection(item.facts, item.now).backup;
  };
  if (std::ranges::any_of(report.items, has_unknown_disk))
    report.warnings.emplace_back(
        location +
        " may be stored on the same disk as the data, or inside this cluster; check that it survives their loss");
  for (const auto& each : health::problems_of(operation.core->self().system()))
    if (each.reason == health::backup_degraded.reason && each.ongoing)
      report.warnings.emplace_back("the last attempt failed: " + each.cause);
  report.lineage = common.lineage.id;
  report.node = settings.node_name;
  report.destination = location;
  co_return report;
}

task<command_report> accept_destinations(volume_operation& operation, policies::cluster::empty_request) {
  const auto known = destinations_of(operation);
  command_report report;
  const auto opened = co_await known.open_all(destination_use::accept, report.errors);
  for (const auto& place : opened)
    report.items.emplace_back(policies::cluster::destination_item{place->location()});
  const auto& settings = operation.settings;
  const auto kind = settings.host->kind_of_directory();
  if (kind == directory_kind::plain || kind == directory_kind::unmounted)
    report.warnings.emplace_back(settings.local->location() +
                                 " is on this host's root or data file system; if it belongs on a share or another "
                                 "disk, mount that, and run 'troupe backup init' again");
  co_return report;
}

task<command_report> retire_lineage(volume_operation& operation, policies::cluster::retire_request request) {
  const auto known = destinations_of(operation);
  const auto own = co_await known.lineage();
  const auto& retired = request.lineage;
  if (retired == own.id) throw command_error("this is the lineage of this cluster, so it cannot be retired");
  command_report report;
  const api::object_key everything;
  auto places = co_await list_places(operation, everything, report);
  if (!report.errors.empty()) co_return report;
  backup_list all;
  for (const auto& place : places)
    all.insert(all.end(), place.backups.begin(), place.backups.end());
  unwrap(check_retirement(all, retired, operation.settings.interval, request.force, operation.env->now()));
  // Only backups that have just been read completely can replace others.
  const auto started = operation.env->now();
  const auto verified = co_await verify_backups(operation, policies::cluster::verify_request());
  std::ranges::copy(verified.errors, std::back_inserter(report.warnings));
  places = co_await list_places(operation, everything, report);
  if (!report.errors.empty()) co_return report;
  for (auto& place : places)
    std::erase_if(place.backups, [&](const auto& each) { return each.lineage == own.id && each.verified < started; });
  // The volumes are first, because those that stay need a cluster backup with their key.
  const bool keeps_volumes = retire_backups(operation, places.back(), retired, own.id, false, report);
  for (const auto& place : std::span(places).first(places.size() - 1))
    retire_backups(operation, place, retired, own.id, keeps_volumes, report);
  co_return report;
}

} // namespace troupe::actors::backup
