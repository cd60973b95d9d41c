#include "actors/cluster/backup/interface.hpp"
#include "actors/cluster/backup/node_session.hpp"
#include "actors/cluster/backup/volume_catalog.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/certificates/digest.hpp"
#include "policies/api/storage/local_volume.hpp"
#include <fmt/format.h>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

/// One command or scheduled round. A group that fails does not stop the others.
class volume_backup_round {
public:
  volume_backup_round(const volume_operation& operation, bool only_due)
      : operation_(operation), store_(operation.open_store()), only_due_(only_due) {}

  task<> prepare_key();
  [[nodiscard]] bool needs_backup(const local_claim& local) const { return is_due(local, index_); }
  task<> back_up(local_claim first, const std::vector<local_claim>& candidates);

  api::json::array items, errors, warnings;

private:
  [[nodiscard]] std::vector<volume_backup> read_history(const local_claim& local) const {
    return policies::cluster::backups_of(read_backup_index(*store_, local.claim->key()), local.claim->uid(),
                                         operation_.env->now());
  }
  [[nodiscard]] bool is_due(const local_claim& local, const std::vector<volume_backup>& index) const;
  [[nodiscard]] api::json::object prepare_repository(const local_claim& local) const;
  void record(const local_claim& local, api::time_point taken, const api::json::value& result);
  [[nodiscard]] bool forget_expired(const local_claim& local) const;
  task<> save(node_session& session, const std::vector<local_claim>& group);

  const volume_operation& operation_;
  std::shared_ptr<object_store> store_;
  bool only_due_;
  std::vector<volume_backup> index_ = read_backup_index(*store_, {});
  std::string key_;
  std::set<api::object_ptr> attempted_;
};

/// A destination gets its first volume backup only after a cluster backup that contains the key.
task<> volume_backup_round::prepare_key() {
  key_ = co_await load_backup_key(operation_, index_.empty());
  if (operation_.settings.interval.count() == 0) {
    warnings.emplace_back("scheduled backups are disabled, so run 'troupe store snapshot save FILE' too: volume "
                          "backups cannot be read without the key in a cluster backup");
    co_return;
  }
  const auto marker = fmt::format("key-{:.16}.txt", net::certificates::sha256(key_));
  if (store_->read(marker, 0, 0)) co_return;
  operation_.progress("taking a cluster backup, which contains the key");
  const directory::client providers(*operation_.core, operation_.host_directory, requested_backup_timeout);
  const auto schedule = co_await providers.find(roles::backup_schedule);
  const schedule_client client(*operation_.core, schedule, requested_backup_timeout);
  const auto taken = co_await client.take();
  if (std::get<0>(taken).empty() || !std::get<1>(taken).empty())
    throw command_error("the cluster backup that preserves the key failed: " + std::get<1>(taken));
  store_->write(marker, fmt::format("The key is in {} and all later cluster backups.\n", std::get<0>(taken)));
}

bool volume_backup_round::is_due(const local_claim& local, const std::vector<volume_backup>& index) const {
  const auto now = operation_.env->now();
  const auto history = policies::cluster::backups_of(index, local.claim->uid(), now);
  return !only_due_ || history.empty() || now >= history.back().taken + operation_.settings.interval;
}

api::json::object volume_backup_round::prepare_repository(const local_claim& local) const {
  auto volume = job_volume(*local.volume, {.claim = local.claim->key(), .uid = std::string(local.claim->uid())}, key_);
  const auto folder = policies::cluster::repository_folder(local.claim->key(), local.claim->uid());
  volume["locked"] = !store_->list(folder + "locks/").empty();
  if (store_->read(folder + "config", 0, 0)) return volume;
  if (!read_history(local).empty() || !store_->list(folder + "data/").empty())
    throw command_error(fmt::format("{}{}config is missing; put it back, or delete this repository and the PVC's index",
                                    store_->location(), folder));
  // The key of an interrupted `restic init` would hide the new one.
  for (const auto& key : store_->list(folder + "keys/"))
    store_->remove(key.first);
  volume["create"] = true;
  return volume;
}

void volume_backup_round::record(const local_claim& local, api::time_point taken, const api::json::value& result) {
  const volume_backup backup{local.claim->key(), taken, std::string(local.claim->uid()),
                             std::string(api::string_at(result, {"snapshot"}).substr(0, 8)),
                             api::int_at(result, {"bytes"})};
  if (!volume_backup::parse(backup.file())) throw command_error("restic did not report a snapshot");
  const api::json::object saved{{"node", policies::volumes::node_of(*local.volume)},
                                {"labels", local.claim->labels()},
                                {"selected", policies::volumes::annotation(*local.claim, "troupe.dev/backup")},
                                {"spec", local.claim->spec()}};
  store_->write(backup.file(), api::json::serialize(saved));
  spdlog::info("volume_backup: saved pvc={} id={}", backup.claim.text(), backup.snapshot);
  if (const auto warning = api::string_at(result, {"warning"}); !warning.empty())
    warnings.emplace_back(fmt::format("{}: {:.300}", backup.claim.text(), warning));
  auto item = describe_backup(backup, *store_);
  item["addedBytes"] = api::int_at(result, {"addedBytes"});
  items.push_back(std::move(item));
}

/// Deleting a snapshot's file is all that `restic forget` does.
bool volume_backup_round::forget_expired(const local_claim& local) const {
  auto expired = read_history(local);
  expired.resize(expired.size() - std::min(expired.size(), operation_.settings.retention));
  const auto folder = policies::cluster::repository_folder(local.claim->key(), local.claim->uid()) + "snapshots/";
  for (const auto& backup : expired) {
    for (const auto& file : store_->list(folder))
      if (file.first.starts_with(folder + backup.snapshot)) store_->remove(file.first);
    store_->remove(backup.file());
  }
  return !expired.empty();
}

task<> volume_backup_round::save(node_session& session, const std::vector<local_claim>& group) {
  // Another host with the same destination may have been faster.
  if (!is_due(group.front(), read_history(group.front()))) co_return;
  if (const auto problem = operation_.env->clock_problem(); !problem.empty()) throw command_error(problem);
  api::json::array volumes;
  for (const auto& each : group) {
    // The round may have listed the volume hours ago.
    const auto current = co_await operation_.find(volumes_path, "", std::string(each.volume->name()));
    if (!current || policies::volumes::node_of(*current) != policies::volumes::node_of(*each.volume))
      throw command_error("the volume was moved or deleted while the backup waited; try again");
    const auto move = policies::volumes::move_of(*current);
    if (move && move->phase != policies::volumes::volume_move::stage::deleting)
      throw command_error("the volume is moving; try again afterwards");
    volumes.push_back(prepare_repository(each));
  }
  const auto taken = operation_.env->now();
  const auto results = co_await session.run("backup", volumes);
  if (results.size() != group.size()) throw command_error("the node did not report every volume");
  for (std::size_t i = 0; i < group.size(); ++i)
    record(group[i], taken, results[i]);
  try {
    for (std::size_t i = 0; i < group.size(); ++i)
      volumes[i].as_object()["prune"] = forget_expired(group[i]);
    co_await session.run("prune", volumes);
  } catch (const std::runtime_error& error) {
    // The next round finds nothing due, so its result would hide this failure.
    health::reporter(operation_.core->self())
        .record({"VolumeCleanupFailed", "persistentvolumeclaims/" + group.front().claim->key().text(), error.what(),
                 "Check the destination. Expired data is deleted after the next backup."});
    throw command_error(fmt::format("saved the backup, but could not delete expired ones: {}", error.what()));
  }
}

task<> volume_backup_round::back_up(local_claim first, const std::vector<local_claim>& candidates) {
  if (attempted_.contains(first.claim) || !needs_backup(first)) co_return;
  const auto claim = first.claim->key();
  try {
    const auto pods = co_await list_table(operation_.api_client(), pods_path, claim.ns);
    const auto group = policies::cluster::consistency_group(first, candidates, pods);
    for (const auto& each : group)
      attempted_.insert(each.claim);
    node_session session(operation_, *store_, std::string(policies::volumes::node_of(*first.volume)), claim.text());
    co_await session.hold(save(session, group));
  } catch (const std::runtime_error& error) {
    errors.emplace_back(fmt::format("{}: {}", claim.text(), error.what()));
  }
}

} // namespace

task<api::json::object> plan_volume_backups(volume_operation& operation, api::json::object) {
  const auto found = co_await find_local_claims(operation.api_client(), "");
  volume_backup_round round(operation, true);
  const bool has_selected = std::ranges::any_of(found.claims, &local_claim::selected);
  if (has_selected) co_await round.prepare_key();
  std::set<std::string> due;
  for (const auto& each : found.claims)
    if (each.selected && round.needs_backup(each)) due.emplace(policies::volumes::node_of(*each.volume));
  api::json::object result;
  result["nodes"] = api::json::array(due.begin(), due.end());
  result["errors"] = api::json::array(found.errors.begin(), found.errors.end());
  co_return result;
}

task<api::json::object> back_up_node_volumes(volume_operation& operation, api::json::object request) {
  const std::string node(api::string_at(request, {"node"}));
  const auto found = co_await find_local_claims(operation.api_client(), "");
  std::vector<local_claim> wanted;
  for (const auto& each : found.claims)
    if (each.selected && policies::volumes::node_of(*each.volume) == node) wanted.push_back(each);
  volume_backup_round round(operation, true);
  co_await round.prepare_key();
  for (const auto& each : wanted)
    co_await round.back_up(each, wanted);
  api::json::object result;
  result["errors"] = round.errors;
  co_return result;
}

task<api::json::object> back_up_volumes(volume_operation& operation, api::json::object request) {
  const std::string ns(api::string_at(request, {"namespace"})), name(api::string_at(request, {"name"}));
  const auto found = co_await find_local_claims(operation.api_client(), ns);
  std::vector<local_claim> wanted, candidates;
  for (const auto& each : found.claims) {
    if (name.empty() ? each.selected : each.claim->name() == name) wanted.push_back(each);
    if (name.empty() ? each.selected : !each.excluded) candidates.push_back(each);
  }
  const bool only_due = api::bool_at(request, {"onlyDue"});
  if (wanted.empty() && !name.empty())
    throw command_error(fmt::format("{}/{} is not a PVC with a local volume; see 'troupe volume list'", ns, name));
  if (wanted.empty() && found.errors.empty() && !only_due)
    throw command_error("no volume is selected; annotate a PVC, namespace or StorageClass with troupe.dev/backup=true");
  volume_backup_round round(operation, only_due);
  if (!wanted.empty()) co_await round.prepare_key();
  for (const auto& each : wanted)
    co_await round.back_up(each, candidates);
  if (name.empty()) round.errors.insert(round.errors.end(), found.errors.begin(), found.errors.end());
  api::json::object result{{"items", round.items}, {"errors", round.errors}, {"warnings", round.warnings}};
  co_return result;
}

} // namespace troupe::actors::backup
