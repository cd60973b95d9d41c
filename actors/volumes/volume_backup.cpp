#include "actors/backup/interface/cluster_backups.hpp"
#include "actors/backup/interface/schedule_client.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "actors/volumes/node_session.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/stored_records.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/framework/health/problems/volume_backup_damaged.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <set>

// restic sends its REST requests to a loopback port of its node. The API server that runs the backup fetches them over
// the link and applies them to the destination. Each PVC has its own password and a repository per lineage, which a
// node can use only during a job for that PVC.
//
// A running pod can replace a directory with a link, so the node reads the volume itself, and restic restores below a
// `nosymfollow` mount. A separate process freezes the pod, and thaws it at a timeout or when the node exits. A journal
// lets the next start run post hooks and delete temporary files.
//
// Unless the repository is verified and unchanged, a backup first rebuilds restic's index from the destination's files,
// so that it never refers to missing data. The destination's index decides what is due, and a node runs one job of a
// namespace at a time, so API servers need no election.

namespace troupe::actors::backup {

namespace {

/// Runs a round without the schedule's actor, which exists only if there is an interval.
task<error_or<>> take_unscheduled_backup(const volume_operation& operation) {
  const reloadable<error_or<>> outcome(error_or<>(failure("it did not finish in time")));
  round_request request;
  request.forced = true;
  request.canceled = destinations_of(operation).canceled;
  request.done = [outcome](const policies::cluster::backup_result& result) {
    outcome.set(result.failure.message.empty() ? error_or<>() : error_or<>(failure(result.failure.message)));
  };
  auto& core = *operation.core;
  const auto round = spawn_round(core.self(), operation.env, operation.host_directory, operation.settings, request);
  completion<> ended;
  core.self().set_down_handler([address = round.address(), resume = ended.callback()](caf::down_msg& down) {
    if (down.source == address) resume();
  });
  core.self().monitor(round);
  core.after("round_timeout", requested_backup_timeout, ended.callback());
  co_await ended;
  actors::notify(round, caf::exit_msg{{}, caf::exit_reason::user_shutdown});
  co_return outcome.get();
}

task<> take_cluster_backup(const volume_operation& operation) {
  error_or<> result;
  if (operation.settings.interval.count() == 0) {
    result = co_await take_unscheduled_backup(operation);
  } else {
    const directory::client providers(*operation.core, operation.host_directory, requested_backup_timeout);
    const auto schedule = co_await providers.find(roles::backup_schedule);
    const schedule_client client(*operation.core, schedule, requested_backup_timeout);
    const auto taken = co_await client.take();
    if (!std::get<1>(taken).empty())
      result = troupe::failure(std::get<1>(taken));
    else if (std::get<0>(taken).empty())
      result = troupe::failure("it was interrupted");
  }
  if (!result) throw command_error("the cluster backup failed: " + result.error().message());
}

bool is_stored_in(const object_store& store, const api::object& volume) {
  if (!store.location().starts_with('/')) return false;
  const auto path = std::filesystem::weakly_canonical(store.location());
  return std::find(path.begin(), path.end(), volume.name()) != path.end();
}

/// One command or scheduled round.
class volume_backup_round {
public:
  volume_backup_round(const volume_operation& operation, command_report& report, bool only_due)
      : operation_(operation), report_(report), only_due_(only_due) {}

  /// Checks that the destination is the right one.
  task<> open() { destination = co_await open_volume_destination(operation_, destination_use::write); }
  task<> prepare_key();
  [[nodiscard]] volume_repository repository_of(const local_claim& local) const;
  /// Returns the PVCs to back up with `first`, or none if it is not due or was part of an earlier group.
  task<std::vector<local_claim>> next_group(const local_claim& first, const std::vector<local_claim>& candidates);
  task<> back_up_group(const std::vector<local_claim>& group);
  task<> back_up(const local_claim& first, const std::vector<local_claim>& candidates);
  /// Verifies a repository and deletes its expired backups, if that is due.
  task<> maintain(const backup_entry& owner, const std::vector<local_claim>& claims);

  volume_destination destination;

private:
  [[nodiscard]] bool is_due(const local_claim& local) const {
    return !only_due_ || is_backup_due(repository_of(local).backups(), destination.interval, operation_.env->now());
  }
  task<> save(node_session& session, const std::vector<local_claim>& group);
  task<> maintain_in(node_session& session, const backup_entry& owner, job_target target);
  void report_damage(const volume_repository& repository) const;

  const volume_operation& operation_;
  command_report& report_;
  bool only_due_;
  std::set<api::object_ptr> attempted_;
};

/// A destination gets its first volume backup only after a cluster backup that contains the key and the lineage.
task<> volume_backup_round::prepare_key() {
  if (destination.key.empty() && backups_of(destination.index({}), destination.lineage.id).empty())
    destination.key = co_await create_backup_key(operation_);
  destination.require_key();
  const auto marker =
      fmt::format("key-{}{}.txt", destination.key_hash(), policies::cluster::lineage_suffix(destination.lineage.id));
  if (destination.interval.count() == 0 || destination.store->read(marker, 0, 0)) co_return;
  operation_.progress("taking a cluster backup, which contains the key");
  co_await take_cluster_backup(operation_);
  destination.store->write(marker,
                           fmt::format("The key is in the last cluster backup before {}, and in all later ones.\n",
                                       api::format_time(operation_.env->now())));
}

volume_repository volume_backup_round::repository_of(const local_claim& local) const {
  backup_entry owner{.claim = local.claim->key(), .source = std::string(local.claim->uid())};
  owner.lineage = destination.lineage.id;
  return {destination, std::move(owner), policies::cluster::job_target_of(*local.volume)};
}

void volume_backup_round::report_damage(const volume_repository& repository) const {
  const auto damaged = std::ranges::find_if(repository.backups(), &backup_entry::is_damaged);
  if (damaged == repository.backups().end()) return;
  health::reporter(operation_.core->self())
      .record(health::volume_backup_damaged, "persistentvolumeclaims/" + damaged->claim.text(),
              fmt::format("backup {} is damaged: {}", damaged->id, damaged->problem));
}

task<> volume_backup_round::save(node_session& session, const std::vector<local_claim>& group) {
  // The round may have started hours ago, and another host with the same destination may have been faster.
  co_await open();
  if (!is_due(group.front())) co_return;
  if (const auto problem = operation_.env->clock_problem(); !problem.empty()) throw command_error(problem);
  const auto places = destinations_of(operation_);
  std::vector<volume_to_save> volumes;
  for (const auto& each : group) {
    const auto current = co_await operation_.find(volumes_path, "", std::string(each.volume->name()));
    unwrap(policies::cluster::check_ready_for_backup(*each.volume, current));
    if (is_stored_in(*destination.store, *each.volume))
      throw command_error(
          "the volume contains backup-dir, so a restore would delete the backups; choose another directory");
    volumes.push_back({repository_of(each), describe_claim(each, group)});
    co_await record_known_damage(operation_, destination, volumes.back().repository, session);
    const api::object_key key = each.claim->key();
    const auto last = co_await places.last_backup(key);
    volumes.back().record.needs_hook = last && last->needs_hook;
  }
  co_await save_volumes_together(session, destination, volumes);
  for (const auto& each : volumes) {
    const auto& backup = each.repository.backups().back();
    report_damage(each.repository);
    if (!each.error.empty()) report_.errors.emplace_back(fmt::format("{}: {}", backup.claim.text(), each.error));
    if (!each.snapshot.warning.empty())
      report_.warnings.emplace_back(fmt::format("{}: {:.300}", backup.claim.text(), each.snapshot.warning));
    if (!backup.caveat.empty()) report_.warnings.emplace_back(backup.claim.text() + ": " + backup.caveat);
    if (backup.bytes == 0 && std::ranges::any_of(each.repository.backups(), &backup_entry::bytes))
      report_.warnings.emplace_back(backup.claim.text() + " is now empty, so its last backup with data is kept");
    if (!backup.is_damaged())
      report_.items.emplace_back(backup_item{backup, destination.store->location(), each.snapshot.added_bytes});
  }
  for (const auto& each : volumes) {
    const auto& backup = each.repository.backups().back();
    const bool needs_hook = destination.record_of(backup).value_or(index_record()).needs_hook;
    co_await places.remember_last_backup(*destination.store, backup, needs_hook);
  }
}

task<std::vector<local_claim>> volume_backup_round::next_group(const local_claim& first,
                                                               const std::vector<local_claim>& candidates) {
  if (attempted_.contains(first.claim) || !is_due(first)) co_return std::vector<local_claim>();
  const auto pods = co_await list_table(operation_.api_client(), pods_path, std::string(first.claim->ns()));
  auto group = policies::cluster::consistency_group(first, candidates, pods);
  for (const auto& each : group)
    attempted_.insert(each.claim);
  co_return group;
}

task<> volume_backup_round::back_up_group(const std::vector<local_claim>& group) {
  if (group.empty()) co_return;
  policies::cluster::job_scope scope{policies::cluster::job_class::regular, std::string(group.front().claim->ns())};
  for (const auto& each : group)
    scope.claims.emplace_back(each.claim->name());
  const auto files = destination.store; // `open` replaces the member.
  node_session session(operation_, *files, std::string(policies::volumes::node_of(*group.front().volume)), scope);
  co_await session.hold([&] { return save(session, group); });
}

task<> volume_backup_round::back_up(const local_claim& first, const std::vector<local_claim>& candidates) {
  const auto group = co_await next_group(first, candidates);
  co_await back_up_group(group);
}

task<> volume_backup_round::maintain_in(node_session& session, const backup_entry& owner, job_target target) {
  co_await open();
  const bool has_claim = target.has_claim();
  volume_repository repository(destination, owner, std::move(target));
  co_await record_known_damage(operation_, destination, repository, session);
  if (repository.time_to_maintenance(has_claim).count() > 0) co_return;
  co_await repository.maintain(session, has_claim);
  report_damage(repository);
}

task<> volume_backup_round::maintain(const backup_entry& owner, const std::vector<local_claim>& claims) {
  const auto placement = co_await place_jobs(operation_, destination, claims, owner);
  if (placement.node.empty()) co_return;
  const auto files = destination.store;
  node_session session(operation_, *files, placement.node,
                       {policies::cluster::job_class::regular, owner.claim.ns, {owner.claim.name}});
  co_await session.hold([&] { return maintain_in(session, owner, placement.target); });
}

/// Backs up the PVCs of one command. Namespaces run concurrently, so that a hook or a large volume delays only its own.
class requested_backups {
public:
  requested_backups(const volume_operation& operation, bool only_due, const std::vector<local_claim>& wanted,
                    std::vector<local_claim> candidates)
      : operation_(operation), only_due_(only_due), candidates_(std::move(candidates)) {
    for (const auto& each : wanted)
      tenants_[std::string(each.claim->ns())].wanted.push_back(each);
    next_ = tenants_.begin();
  }

  task<> run(command_report& report) {
    volume_backup_round first(operation_, report, only_due_);
    co_await first.open();
    co_await first.prepare_key();
    std::vector<task<>> workers;
    while (workers.size() < concurrent_jobs_max(*operation_.env))
      workers.push_back(work(first.destination));
    co_await when_all(std::move(workers));
    for (const auto& [ns, each] : tenants_) {
      std::ranges::copy(each.report.items, std::back_inserter(report.items));
      std::ranges::copy(each.report.errors, std::back_inserter(report.errors));
      std::ranges::copy(each.report.warnings, std::back_inserter(report.warnings));
    }
  }

private:
  struct tenant {
    std::vector<local_claim> wanted{};
    command_report report{};
  };

  task<> work(const volume_destination& destination) {
    while (next_ != tenants_.end()) {
      auto& current = (next_++)->second;
      volume_backup_round round(operation_, current.report, only_due_);
      round.destination = destination;
      for (const auto& each : current.wanted)
        co_await attempt_step(current.report, each.claim->key().text(), round.back_up(each, candidates_));
    }
  }

  const volume_operation& operation_;
  bool only_due_;
  std::vector<local_claim> candidates_;
  std::map<std::string, tenant> tenants_; ///< By namespace
  std::map<std::string, tenant>::iterator next_;
};

task<> back_up_if_due(volume_backup_round& round, const std::string& uid, std::vector<local_claim> claims,
                      std::vector<std::string>& group_uids) {
  std::erase_if(claims, [](const local_claim& each) { return !each.selected; });
  const auto first = std::ranges::find(claims, uid, [](const local_claim& each) { return each.claim->uid(); });
  if (first == claims.end()) co_return;
  const auto group = co_await round.next_group(*first, claims);
  for (const auto& each : group)
    group_uids.emplace_back(each.claim->uid());
  co_await round.back_up_group(group);
}

/// Returns whether the request selects a volume.
task<bool> back_up_requested(const volume_operation& operation, policies::cluster::backup_request request,
                             command_report& report) {
  const auto& scope = request.scope;
  const auto found = co_await find_local_claims(operation.api_client(), scope.ns);
  const bool is_named = !scope.name.empty();
  std::vector<local_claim> wanted, candidates;
  for (const auto& each : found.claims) {
    if (is_named ? each.claim->name() == scope.name : each.selected) wanted.push_back(each);
    if (is_named ? !each.excluded : each.selected) candidates.push_back(each);
  }
  if (is_named && wanted.empty())
    throw command_error(scope.text() + " is not a PVC with a local volume; see 'troupe volume list'");
  if (!is_named) {
    report.errors.insert(report.errors.end(), found.errors.begin(), found.errors.end());
    for (const auto& name : found.left_out())
      report.warnings.emplace_back(name + " is not backed up; see 'troupe backup status'");
  }
  if (wanted.empty()) co_return !found.errors.empty();
  requested_backups backups(operation, request.only_due, wanted, std::move(candidates));
  co_await backups.run(report);
  co_return true;
}

task<> back_up_cluster(const volume_operation& operation, command_report& report) {
  operation.progress("backing up the cluster");
  co_await take_cluster_backup(operation);
  const auto places = destinations_of(operation);
  const auto lineage = co_await places.lineage();
  const auto opened = co_await places.open_all(destination_use::read, report.errors);
  for (const auto& place : opened)
    if (const auto newest = newest_usable(backup_series(*place, operation.settings, lineage.id).history()))
      report.items.emplace_back(backup_item{*newest, place->location()});
}

} // namespace

task<policies::cluster::volume_backup_plan> plan_volume_backups(volume_operation& operation) {
  policies::cluster::volume_backup_facts facts{.interval = operation.settings.interval};
  facts.selection = co_await find_local_claims(operation.api_client(), "");
  command_report report;
  volume_backup_round round(operation, report, true);
  co_await round.open();
  if (std::ranges::any_of(facts.selection.claims, &local_claim::selected)) co_await round.prepare_key();
  const auto now = operation.env->now();
  const auto owners = backups_of(round.destination.repositories({}), round.destination.lineage.id);
  for (const auto& owner : owners) {
    try {
      const auto placement = co_await place_jobs(operation, round.destination, facts.selection.claims, owner);
      const volume_repository repository(round.destination, owner);
      facts.histories[owner.source] = repository.backups();
      if (!placement.node.empty())
        facts.maintenance.push_back(
            {owner.claim, owner.source, placement.node, repository.time_to_maintenance(placement.target.has_claim())});
    } catch (const std::runtime_error& error) {
      facts.errors.push_back(fmt::format("{}: {}", owner.claim.text(), error.what()));
    }
  }
  const directory::client providers(*operation.core, operation.host_directory, std::chrono::minutes(1));
  for (const auto& each : facts.selection.claims) {
    if (!each.selected) continue;
    const std::string node(policies::volumes::node_of(*each.volume));
    const auto agent = co_await providers.current(roles::volume_agent_of(node));
    if (!agent) facts.disconnected_nodes.insert(node);
  }
  const auto known = destinations_of(operation);
  facts.damage = co_await known.unrecorded_damage();
  if (!operation.settings.open_remote) facts.listing_period = policies::cluster::directory_listing_period;
  co_await delete_unused_records(operation, round.destination);
  auto plan = plan_backups(facts, now);
  plan.is_on_same_disk = has_volume_on_backup_disk(operation.settings, facts.selection.claims);
  co_return plan;
}

task<> run_scheduled_job(volume_operation& operation, policies::cluster::scheduled_job job,
                         policies::cluster::scheduled_job_result& result) {
  const auto found = co_await find_local_claims(operation.api_client(), job.claim.ns);
  command_report report;
  volume_backup_round round(operation, report, true);
  co_await round.open();
  if (job.needs_backup) {
    co_await round.prepare_key();
    co_await attempt_step(report, job.claim.text(), back_up_if_due(round, job.uid, found.claims, result.group));
  }
  if (job.needs_maintenance && !operation.status->canceled) {
    const auto owners = backups_of(round.destination.repositories(job.claim), round.destination.lineage.id, job.uid);
    for (const auto& owner : owners)
      co_await attempt_step(report, job.claim.text(), round.maintain(owner, found.claims));
  }
  result.errors = std::move(report.errors);
}

task<command_report> back_up_volumes(volume_operation& operation, policies::cluster::backup_request request) {
  command_report report;
  const bool has_volumes = co_await back_up_requested(operation, request, report);
  if (!has_volumes && !request.only_due)
    throw command_error("no volume is selected; annotate a PVC, namespace or StorageClass with troupe.dev/backup=true");
  if (operation.settings.interval.count() == 0)
    report.warnings.emplace_back("scheduled backups are disabled, so run 'troupe backup create' too: volume backups "
                                 "cannot be read without the key in a cluster backup");
  co_return report;
}

task<command_report> create_backups(volume_operation& operation, policies::cluster::backup_request request) {
  if (!request.scope.name.empty()) co_return co_await back_up_volumes(operation, request);
  command_report report;
  try {
    const bool has_volumes = co_await back_up_requested(operation, request, report);
    if (!has_volumes && !request.scope.ns.empty())
      throw command_error(fmt::format("namespace {} has no selected volume", request.scope.ns));
  } catch (const std::runtime_error& error) {
    report.errors.emplace_back(fmt::format("the volume backups failed: {}", error.what()));
  }
  // The cluster is last, so that its backup has the key and the PVC of each volume backup.
  co_await attempt_step(report, "", back_up_cluster(operation, report));
  co_return report;
}

} // namespace troupe::actors::backup
